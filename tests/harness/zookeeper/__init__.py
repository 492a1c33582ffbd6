# SPDX-License-Identifier: Apache-2.0
"""Real ZooKeepers, their files and their protocol."""
