# SPDX-License-Identifier: Apache-2.0
"""Faults of processes, networks and disks."""
