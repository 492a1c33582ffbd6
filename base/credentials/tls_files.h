// SPDX-License-Identifier: Apache-2.0
// Explains why the files for TLS cannot be used: what a file is instead, and the step that helps.
// Call the checks only after a TLS library has refused the files, so that they refuse nothing more.
#pragma once

#include <gnutls/x509.h>

#include "base/bytes.h"
#include "base/failure.h"
#include "base/files/small_file.h"

struct chain {
    gnutls_x509_crt_t *certificates;
    unsigned count; // 0: the file has none, or a damaged one
};

// Returns the certificates of a file that has been read. Ownership: chain_deinit.
struct chain chain_read(const struct small_file *file, gnutls_x509_crt_fmt_t format);
// Returns the position of the certificate for the first key in `key`, or `count` if there is none.
unsigned chain_find_own(const struct chain *chain, const struct small_file *key);
void chain_deinit(struct chain *chain);

// Returns why a file that has been read lacks a key or certificates that can be used, or NULL.
const char *tls_files_problem_of_both(const struct small_file *file);
// Returns whether two files that have been read have a certificate for the same key.
bool tls_files_share_key(const struct small_file *one, const struct small_file *other);

// These return OK if they find no fault. Errors: IO, with a message that names the file.
enum error tls_files_check_pair(const struct small_file *certificate, const struct small_file *key,
                                struct failure *failure);
enum error tls_files_check_authority(const struct small_file *authority, struct failure *failure);

// Refuses an authority that chains to a certificate in `apart`. Unlike the checks above, it is for
// files that the library has accepted. Errors: IO, with a message.
enum error tls_files_check_apart(const struct small_file *authority, const struct small_file *apart,
                                 struct failure *failure);

// Appends a line with the position, subject and date of each certificate that has expired. An
// authority does not count if the file also has a valid one with its name and key.
void tls_files_list_expired(const struct small_file *file, struct buffer *lines);

// If the certificate for `key` is in the file but not its first, appends the certificates to
// `chain` as PEM, with that one first. Otherwise appends nothing.
void tls_files_reorder(const struct small_file *certificate, const struct small_file *key,
                       struct buffer *chain);
// Returns whether a file that has been read consists of certificates in PEM.
bool tls_files_has_chain(const struct small_file *file);
// Returns a number that changes with the content of a file that has been read.
uint64_t tls_files_fingerprint(const struct small_file *file);

// Returns the certificates of the file that may sign others even without basicConstraints: those of
// version 1, those with keyCertSign and, unless `strict`, one that is alone in the file. Any other
// may be the self-signed certificate of a client. Ownership: gnutls_x509_trust_list_deinit.
gnutls_x509_trust_list_t tls_files_old_authorities(const struct small_file *authority, bool strict);
// If the other side's chain leads to a certificate of `list`, replaces *faults with its faults.
// `flags` are gnutls_certificate_verify_flags.
void tls_files_verify_again(gnutls_x509_trust_list_t list, gnutls_session_t session,
                            gnutls_typed_vdata_st purpose, unsigned flags, unsigned *faults);
