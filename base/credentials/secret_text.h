// SPDX-License-Identifier: Apache-2.0
// The reader for all files with secrets or tokens. It knows what editors, shells, key generators
// and configuration management put around them. No message contains any part of the text. Pure.
#pragma once

#include <stdbool.h>
#include <stddef.h>

// Points into the text that is read, so it does not end with a NUL.
struct secret_span {
    const char *text;
    size_t length;
};

enum secret_kind {
    SECRET_VALUE,
    SECRET_COMMENT,     // or a line of dashes, as around a PEM block
    SECRET_PLACEHOLDER, // a template that was not filled in, or NAME= without a value
    SECRET_BINARY,
};

struct secret_line {
    unsigned number; // the first line is 1
    enum secret_kind kind;
    struct secret_span whole; // without the blanks at its end
    // Without byte order mark, indentation, NAME=, quotes, "Bearer " and a comment at the end.
    struct secret_span value;
};

// Set `rest` to the text, and the other member to zero.
struct secret_reader {
    struct secret_span rest;
    unsigned lines;
};

// Reads the next line that is not blank. Returns false at the end.
bool secret_text_next(struct secret_reader *reader, struct secret_line *line);
// Returns the value of the first line "NAME = VALUE", or a span without text if there is none.
struct secret_span secret_text_setting(const char *text, size_t length, const char *name);
// Returns whether the text is blank, or a template that was not filled in.
bool secret_text_is_placeholder(const char *text);
// Returns whether the line is a full line of base64 as `openssl` or `base64` wrap it.
bool secret_text_is_wrapped(const struct secret_line *line);

// These messages and the ones below follow a colon, after the name of the file.
#define SECRET_TEXT_BINARY "it is not text; for random bytes, save the output of `base64 -w0`"
#define SECRET_TEXT_WRAPPED                                                                        \
    "it looks like base64 that is wrapped; join its lines with `tr -d '\\n'`"

struct secret_token {
    struct secret_span value;
    bool has_more;     // another value follows
    const char *doubt; // why this may not be the token that was meant; or NULL
};

#define SECRET_TEXT_ROOT_TOKEN "root-token" // the setting in a cluster key

// Finds the first token in a text, the member "token" of a JSON object, or the root token of a
// cluster key. A line that can be a token as it stands is never shortened. Returns NULL, or else
// what is wrong and what to do.
const char *secret_text_token(const char *text, size_t length, struct secret_token *token);
// Returns whether the text has only letters, digits and -._~+/=.
bool secret_text_has_token_form(const char *text, size_t length);
// Returns the number of different bytes.
unsigned secret_text_variety(const char *text, size_t length);

// Returns whether a text that should be a name looks like a token, a secret or a PEM block.
bool secret_text_is_pasted(const char *name);
// Returns `name` for a message, or a substitute if secret_text_is_pasted.
const char *secret_text_shown(const char *name);
