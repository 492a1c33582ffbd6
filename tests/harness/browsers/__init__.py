# SPDX-License-Identifier: Apache-2.0
"""Remote-controlled browsers, and the pages that they open."""
