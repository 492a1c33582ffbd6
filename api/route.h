// SPDX-License-Identifier: Apache-2.0
// Finds the row of the route table for a request.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// These numbers are part of the hash that identifies a repeated request (submit.c). Add a new
// method after METHOD_OPTIONS.
enum method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_PUT,
    METHOD_POST,
    METHOD_PATCH,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_OTHER // any unsupported method
};

// The rights that a route requires (access.h). The levels are those of storage/command/grants.h.
enum need {
    NEEDS_NOTHING,  // the credential is not checked
    NEEDS_ANYBODY,  // no credential is needed, but a wrong one is refused
    NEEDS_USER,     // any user; the handler filters what the user may see
    NEEDS_READ,     // read on the URL's path, or on every ?path= if given
    NEEDS_WRITE,    // the rights that the operation needs on the URL's path
    NEEDS_WRITER,   // write on at least one path
    NEEDS_ADMIN,    // admin on /
    NEEDS_OPERATOR, // admin on /, or no credential on an open node
};

// The label under which the metrics count a request.
enum request_kind {
    KIND_READ,   // reads of znodes, locks, groups, history, access lists and quotas
    KIND_WRITE,  // create and set
    KIND_DELETE, // including recursive deletes
    KIND_MULTI,
    KIND_WATCH,   // long polls; streams and backups until their first byte
    KIND_SESSION, // open, renew, show, list, close
    KIND_SERVICE, // health, cluster, users, console and the like; requests without a route
    KIND_COUNT
};

struct route {
    enum method method;
    const char *pattern;
    const char *operation; // operationId in openapi.yaml
    uint64_t queries;      // QUERY_BITs
    bool body;             // the route takes a request body
    enum need needs;
    enum request_kind kind;
};

struct route_match {
    const struct route *route; // NULL if there is no such resource, or it lacks the method
    const char *rest;          // the variable's text; for {path} with the leading '/'
    size_t rest_length;
    bool znode; // the variable is a znode's path
    // A bit (1 << enum method) for each method of the resource, or 0 if there is no such resource.
    // Complete only if `route` is NULL.
    uint32_t methods;
};

// The rows are in the order of routes.h.
size_t route_count(void);
const struct route *route_at(size_t index);

// Finds the route for a percent-encoded path. HEAD uses the row of GET if it has none of its own.
// match->rest points into `path`.
void route_find(enum method method, const char *path, size_t length, struct route_match *match);

enum method method_parse(const char *text);
const char *method_name(enum method method);
enum { ALLOW_MAX = 64 };
// Writes the value of the Allow header, which always includes OPTIONS.
void route_allow(uint32_t methods, char into[ALLOW_MAX]);
