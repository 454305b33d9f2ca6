# SPDX-License-Identifier: MIT
"""The surroundings of test_month.py."""
