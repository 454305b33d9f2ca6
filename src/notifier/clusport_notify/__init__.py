# SPDX-License-Identifier: MIT
"""The modules of clusport-notify. ../README.md has the layers. The code runs with Python 3.6, which SLE 15 has."""
