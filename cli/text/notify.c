// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/text/notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "cli/text/output.h"

enum { SENTENCE_MAX = 8192, BRIEF_HEAD = 80, BRIEF_TAIL = 60 }; // bytes

void notify(const char *format, ...)
{
    char text[SENTENCE_MAX];
    struct buffer shown = {0};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    const uint8_t *at = (const uint8_t *)text, *end = at + strlen(text);
    while (at < end) {
        const uint8_t *next = at;
        if (utf8_next(&next, end, &(uint32_t){0}) &&
            output_is_plain((const char *)at, (size_t)(next - at))) {
            buffer_append(&shown, at, (size_t)(next - at));
            at = next;
        } else {
            buffer_printf(&shown, "\\x%02x", *at++);
        }
    }
    fprintf(stderr, "curlew: %.*s\n", (int)shown.length, (const char *)shown.data);
    buffer_deinit(&shown);
}

// Advances `cut` to the start of a UTF-8 character.
static const char *skip_continuation(const char *cut)
{
    for (int i = 0; i < 3 && (*cut & 0xc0) == 0x80; i++)
        cut++;
    return cut;
}

struct brief brief(const char *path)
{
    struct brief shown;
    size_t length = strlen(path);

    if (length < sizeof shown.text)
        memcpy(shown.text, path, length + 1);
    else
        snprintf(shown.text, sizeof shown.text, "%.*s...%s",
                 (int)(skip_continuation(path + BRIEF_HEAD) - path), path,
                 skip_continuation(path + length - BRIEF_TAIL));
    return shown;
}

enum status complain_of_file(const char *name)
{
    const char *reason = strerror(errno);

    return complain(STATUS_OUTPUT, "%s: %s", brief(name).text, reason);
}

struct shell_word shell_word(const char *path)
{
    return text_shell_word(path, strlen(path));
}
