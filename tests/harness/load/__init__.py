# SPDX-License-Identifier: Apache-2.0
"""Clients that keep a cluster busy, and record what they see."""
