/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_STRESS_PAUSE_H
#define TESTS_SYSTEM_STRESS_PAUSE_H

/* Stops reading until the driver ends the pause. */
void pause_a_while(void);
void end_pauses(bool for_good);

#endif
