# SPDX-License-Identifier: Apache-2.0
"""The beginning of a web application that takes a lock at import."""
import curlew

with curlew.Client() as client, client.lock('/import') as lock:
    lock.put('/flag', 'imported')
