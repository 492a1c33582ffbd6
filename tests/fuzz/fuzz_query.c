// SPDX-License-Identifier: Apache-2.0
// Fuzz target: query strings. The first byte selects the parameters that the resource allows.
// Parsed values must be within the table's bounds, and every refusal must give a reason.
#include <stdint.h>
#include <string.h>

#include "api/query.h"
#include "base/assert.h"
#include "base/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint64_t all = (UINT64_C(1) << QUERY_COUNT) - 1;
    struct query query = {0};
    struct problem problem = {0};

    if (size == 0)
        return 0;
    uint64_t allowed = all & (data[0] * UINT64_C(0x0101010101010101));
    enum error error = query_parse(&query, (const char *)data + 1, size - 1, allowed, &problem);
    if (error != ERROR_OK) {
        ASSERT(error == ERROR_BAD_QUERY && problem.detail[0] != '\0');
    } else {
        ASSERT((query.given & ~allowed) == 0);
        ASSERT(query.value[QUERY_RAW] == 0 || query.value[QUERY_RAW] == 1);
        ASSERT(query.value[QUERY_LIMIT] >= 0 && query.value[QUERY_LIMIT] <= UINT32_MAX);
        ASSERT(utf8_valid(query.text.data, query.text.length));
    }
    query_deinit(&query);
    return 0;
}
