// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/text/source.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum { PIECE = 16 << 10, SOURCE_MAX = 64 << 20 }; // far above the service's limit for a value

// Reserves no more than it has read, because a caller may keep the buffers of many small files.
static bool read_all(FILE *file, const char *name, struct buffer *into)
{
    uint8_t piece[PIECE];
    size_t length;

    do {
        length = fread(piece, 1, sizeof piece, file);
        buffer_append(into, piece, length);
    } while (length == sizeof piece && into->length <= SOURCE_MAX);
    if (!ferror(file) && into->length <= SOURCE_MAX)
        return true;
    fprintf(stderr, "curlew: %s cannot be read: %s\n", name,
            ferror(file) ? strerror(errno) : "it is larger than any value may be");
    return false;
}

bool source_copy(const struct buffer *from, FILE *to)
{
    return from->length == 0 || fwrite(from->data, 1, from->length, to) == from->length;
}

bool source_read_file(const char *name, struct buffer *into)
{
    FILE *file = fopen(name, "re");

    if (file == NULL) {
        fprintf(stderr, "curlew: %s cannot be read: %s\n", name, strerror(errno));
        return false;
    }
    bool read = read_all(file, name, into);
    fclose(file);
    return read;
}

bool source_read(const char *source, struct buffer *into)
{
    if (source == NULL)
        return true;
    if (strcmp(source, "-") == 0 || strcmp(source, "@-") == 0)
        return read_all(stdin, "standard input", into);
    if (source[0] != '@') {
        buffer_text(into, source);
        return true;
    }
    bool read = source_read_file(source + 1, into);
    if (!read && errno == ENOENT)
        fputs("curlew: @ names a file; pipe a value that begins with @ to `-`\n", stderr);
    return read;
}
