// SPDX-License-Identifier: Apache-2.0
// Writes metrics in Prometheus's text exposition format 0.0.4: each metric family is a header
// followed by its samples.
#pragma once

#include "base/bytes.h"
#include "base/metrics.h"

// Media type of the text.
#define EXPOSITION_TYPE "text/plain; version=0.0.4; charset=utf-8"

// Begins a metric family. `type` is "counter", "gauge" or "histogram". `help` is one line without
// backslashes. Write all samples of a family before beginning the next one.
void exposition_family(struct buffer *text, const char *name, const char *type, const char *help);

// Writes a sample. `labels` is the text between the braces, `name="value",...` with the values
// already escaped, or NULL for none.
void exposition_number(struct buffer *text, const char *name, const char *labels, uint64_t value);
// Writes a duration as a sample in seconds.
void exposition_seconds(struct buffer *text, const char *name, const char *labels, uint64_t ns);
// Writes buckets, sum and count. The count is computed from the buckets, so it agrees with them.
void exposition_histogram(struct buffer *text, const char *name, const char *labels,
                          const struct histogram *histogram);

// Write a metric family with a single sample and no labels.
void exposition_counter(struct buffer *text, const char *name, const char *help, uint64_t value);
void exposition_gauge(struct buffer *text, const char *name, const char *help, uint64_t value);
