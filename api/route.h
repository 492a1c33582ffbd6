// SPDX-License-Identifier: Apache-2.0
// Finds the row of the route table for a request.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// These numbers are part of how a node recognises a repeated request (submit.c): a new method comes
// after METHOD_OPTIONS.
enum method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_PUT,
    METHOD_POST,
    METHOD_PATCH,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_OTHER // any that we do not have
};

// What a route needs of who asks (access.h): levels are those of storage/state/grants.h.
enum need {
    NEEDS_NOTHING,  // nobody looks who it is
    NEEDS_ANYBODY,  // but a wrong credential is refused
    NEEDS_USER,     // with any grants or none; the handler shows him what he may see
    NEEDS_READ,     // at the path of the URL; at each ?path=, if there are some
    NEEDS_WRITE,    // at the path, as the operation on it does
    NEEDS_WRITER,   // write anywhere
    NEEDS_ADMIN,    // admin on /
    NEEDS_OPERATOR, // the same, or no credential at an open node
};

// The label under which the metrics count a request.
enum request_kind {
    KIND_READ,    // of znodes
    KIND_WRITE,   // create and set
    KIND_DELETE,  // also recursive
    KIND_MULTI,   //
    KIND_WATCH,   // long polls; streams and backups until their first byte
    KIND_SESSION, // open, renew, show, list, close
    KIND_SERVICE, // health, cluster, metrics, and what no resource was found for
    KIND_COUNT
};

struct route {
    enum method method;
    const char *pattern;
    const char *operation; // operationId in openapi.yaml
    uint64_t queries;      // QUERY_BITs
    bool body;             // a request body has a meaning
    enum need needs;
    enum request_kind kind;
};

struct route_match {
    const struct route *route; // NULL: no such resource, or it lacks the method
    const char *rest;          // what the variable stands for, with its leading '/' for {path}
    size_t rest_length;
    bool znode;       // the variable is a znode's path
    uint32_t methods; // 1 << enum method of every method there, 0 when there is no such resource;
                      // complete only when route is NULL
};

// Rows in the order of routes.h.
size_t route_count(void);
const struct route *route_at(size_t index);

// Matches an encoded path. HEAD is served by the row of GET where it has none of its own. The rest
// points into path.
void route_find(enum method method, const char *path, size_t length, struct route_match *match);

enum method method_parse(const char *text);
const char *method_name(enum method method);
enum { ALLOW_MAX = 64 };
// Writes the value of Allow; OPTIONS is always in it.
void route_allow(uint32_t methods, char into[ALLOW_MAX]);
