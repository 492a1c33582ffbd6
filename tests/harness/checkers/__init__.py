# SPDX-License-Identifier: Apache-2.0
"""Checks of what clients have recorded."""
