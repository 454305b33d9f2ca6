/* SPDX-License-Identifier: MIT */
#ifndef BASE_RELEASE_H
#define BASE_RELEASE_H

/* Names the release of a program or library. The build makes release.c from release.c.in. Only
 * programs that print their version link it, so that a commit does not link everything again. */

extern const char release_commit[]; /* the commit of the build, as tools/commit prints it */

/* The oldest release whose nodes, services and libraries work with this one: docs/PROMISES.md. */
#define RELEASE_OLDEST "1.9.0"

#endif
