# SPDX-License-Identifier: Apache-2.0
"""The code that the test suites, the benchmarks and the tools share. docs/testing.md has a table of it."""
