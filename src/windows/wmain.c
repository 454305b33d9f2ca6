/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>

#include "windows.h"

/* The main() for a program that has only a wmain(). The symbols below are the possible names of
 * wmain(): one in C, and in C++ one for each list of parameters. */

typedef int wmain_function(int argc, WCHAR **argv, WCHAR **environment);

#define NAME(symbol) extern wmain_function symbol __attribute__((weak));
NAME(wmain)
NAME(_Z5wmainv)
NAME(_Z5wmainiPPw)
NAME(_Z5wmainiPPKw)
NAME(_Z5wmainiPPwS0_)

static WCHAR **convert_arguments(char **texts)
{
    size_t count = 0;
    WCHAR **wide;

    while (texts[count])
        count++;
    wide = calloc(count + 1, sizeof(*wide));
    for (size_t i = 0; wide && i < count; i++) {
        int length = MultiByteToWideChar(CP_UTF8, 0, texts[i], -1, NULL, 0);

        wide[i] = calloc((size_t)length + 1, sizeof(WCHAR));
        if (!wide[i])
            return NULL;
        MultiByteToWideChar(CP_UTF8, 0, texts[i], -1, wide[i], length);
    }
    return wide;
}

int main(int argc, char **argv, char **environment)
{
    wmain_function *const names[] = {wmain, _Z5wmainv, _Z5wmainiPPw, _Z5wmainiPPKw,
                                     _Z5wmainiPPwS0_};
    WCHAR **wide_argv = convert_arguments(argv),
          **wide_environment = convert_arguments(environment);

    if (!wide_argv || !wide_environment) {
        fputs("out of memory for the arguments\n", stderr);
        return 1;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (names[i])
            return names[i](argc, wide_argv, wide_environment);
    fputs("the program has neither main() nor a wmain() of a known form\n", stderr);
    return 1;
}
