/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_INTERPOSE_H
#define TESTS_SUPPORT_INTERPOSE_H

#include <dlfcn.h>

/* Marks a function of the test that the shared library calls in place of libc's. */
#define INSTEAD_OF_LIBC __attribute__((visibility("default")))

/* Returns the replaced function: a sanitizer's if the program has one, or else libc's. */
#define BEHIND(name)                                                                               \
    ({                                                                                             \
        extern typeof(name) __interceptor_##name __attribute__((weak));                            \
        __interceptor_##name ? __interceptor_##name : (typeof(name) *)dlsym(RTLD_NEXT, #name);     \
    })

#endif
