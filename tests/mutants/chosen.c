// SPDX-License-Identifier: Apache-2.0
// Selects the active mutant from the environment variable CURLEW_MUTANT; 0 means none.
#include <stdlib.h>

extern int mutant_chosen;
int mutant_chosen;

__attribute__((constructor)) static void choose(void)
{
    const char *number = getenv("CURLEW_MUTANT");

    mutant_chosen = number != NULL ? (int)strtol(number, NULL, 10) : 0;
}
