// SPDX-License-Identifier: Apache-2.0
// Nodes of different releases compare these digests, so their formula never changes.
#include "server/replication/digests.h"

#include "base/hash_bytes.h"

void digests_init(struct digests *digests)
{
    *digests = (struct digests){0};
    pthread_mutex_init(&digests->lock, NULL);
}

void digests_deinit(struct digests *digests)
{
    pthread_mutex_destroy(&digests->lock);
}

// Combines the digest of the rows with the fields of the position that no row contains.
static uint64_t digest_of(const struct state_position *position)
{
    uint8_t bytes[36];

    bytes_put_u64(bytes, position->digest.low);
    bytes_put_u64(bytes + 8, position->digest.high);
    bytes_put_u64(bytes + 16, position->zxid);
    bytes_put_u64(bytes + 24, position->next_id);
    bytes_put_u32(bytes + 32, position->format);
    return hash64(bytes, sizeof bytes, 0);
}

void digests_note(struct digests *digests, const struct state_position *position)
{
    struct slot_digest own = {.slot = position->applied, .digest = digest_of(position)};

    pthread_mutex_lock(&digests->lock);
    digests->newest = digests->ring[own.slot % DIGESTS_KEPT] = own;
    pthread_mutex_unlock(&digests->lock);
}

struct slot_digest digests_newest(struct digests *digests)
{
    pthread_mutex_lock(&digests->lock);
    struct slot_digest newest = digests->newest;
    pthread_mutex_unlock(&digests->lock);
    return newest;
}

static void compare_one(const struct digests *digests, struct slot_digest theirs,
                        struct comparison *comparison)
{
    const struct slot_digest *own = &digests->ring[theirs.slot % DIGESTS_KEPT];

    if (theirs.slot == 0 || own->slot != theirs.slot)
        return;
    bool same = own->digest == theirs.digest;
    if (!same && comparison->likeness != LIKENESS_DIFFERENT)
        comparison->different_slot = theirs.slot;
    comparison->likeness = same ? LIKENESS_SAME : LIKENESS_DIFFERENT;
}

// A newer digest does not replace the one that waits in `ahead`. Otherwise a node that always lags
// a little would never compare.
void digests_compare(struct digests *digests, struct slot_digest theirs,
                     struct comparison *comparison)
{
    if (theirs.slot == 0) {
        *comparison = (struct comparison){0};
        return;
    }
    pthread_mutex_lock(&digests->lock);
    if (comparison->ahead.slot <= digests->newest.slot) {
        compare_one(digests, comparison->ahead, comparison);
        comparison->ahead = theirs.slot > digests->newest.slot ? theirs : (struct slot_digest){0};
    }
    compare_one(digests, theirs, comparison);
    pthread_mutex_unlock(&digests->lock);
}
