/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_WRAP_H
#define TESTS_SUPPORT_WRAP_H

/* Begins the function to which the linker's option --wrap=NAME leads all calls of NAME. The original is __real_NAME.
 * The compiler checks the signature against the original's declaration. */
#define WRAP(type, name, ...)                                                                      \
    typeof(name) __real_##name, __wrap_##name;                                                     \
    type __wrap_##name(__VA_ARGS__)

#endif
