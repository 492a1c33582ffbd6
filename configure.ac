AC_PREREQ([2.71])
AC_INIT([curlew], [0.7.0], [https://github.com/curlew/curlew/issues], [curlew])
AC_CONFIG_SRCDIR([base/errors.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects dist-xz no-dist-gzip tar-pax -Wall -Wno-portability color-tests])
AM_SILENT_RULES([yes])
AC_USE_SYSTEM_EXTENSIONS

AC_PROG_CC
AM_PROG_AR
AC_SUBST([ARFLAGS], [cr])
AC_PROG_RANLIB
AC_PROG_SED
m4_ifndef([PKG_PROG_PKG_CONFIG], [m4_fatal([pkg-config is missing: docs/install.md lists the packages to install])])
PKG_PROG_PKG_CONFIG
AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([pkg-config is missing: docs/install.md lists the packages to install])])

AC_ARG_ENABLE([server],
  [AS_HELP_STRING([--disable-server], [build only the command curlew, which needs fewer libraries])],
  [], [enable_server=yes])
AM_CONDITIONAL([SERVER], [test "x$enable_server" != xno])

# CURLEW_LIBRARY(PREFIX, MODULE, PACKAGE) notes a missing or old library, so that one message can name them all.
# ./dev reads these lines too.
AC_DEFUN([CURLEW_LIBRARY], [PKG_CHECK_MODULES([$1], [$2], [],
  [AS_IF([found=`$PKG_CONFIG --modversion m4_bpatsubst([$2], [ .*]) 2>/dev/null`],
    [old_libraries="${old_libraries:+$old_libraries, }$2 (found $found)"],
    [missing_libraries="${missing_libraries:+$missing_libraries, }$2" missing_packages="$missing_packages $3"])])])
old_libraries= missing_libraries= missing_packages=
CURLEW_LIBRARY([JSON], [json-c >= 0.15], [libjson-c-dev])
CURLEW_LIBRARY([XXHASH], [libxxhash >= 0.8], [libxxhash-dev])
CURLEW_LIBRARY([GNUTLS], [gnutls >= 3.7], [libgnutls28-dev])
CURLEW_LIBRARY([CURL], [libcurl >= 7.74], [libcurl4-gnutls-dev])
AS_IF([test "x$enable_server" = xno], [with_gssapi=no with_gsasl=no], [
CURLEW_LIBRARY([MHD], [libmicrohttpd >= 0.9.75], [libmicrohttpd-dev])
CURLEW_LIBRARY([LMDB], [lmdb >= 0.9.24], [liblmdb-dev])
CURLEW_LIBRARY([UV], [libuv >= 1.44], [libuv1-dev])
CURLEW_LIBRARY([ZLIB], [zlib >= 1.2.11], [zlib1g-dev])
CURLEW_LIBRARY([NGHTTP2], [libnghttp2 >= 1.52], [libnghttp2-dev])
])
AS_IF([test -n "$old_libraries"], [AC_MSG_ERROR([newer libraries are needed: $old_libraries
Use the tarball for any Linux, or a container. --disable-server needs fewer libraries. See docs/install.md])])
AS_IF([test -n "$missing_packages"], [AC_MSG_ERROR([libraries are missing: $missing_libraries
On Debian and Ubuntu: sudo apt install$missing_packages])])

# CURLEW_OPTIONAL(PREFIX, NAME, MODULE, PACKAGE, PURPOSE) uses a library if it is there. --with-NAME requires it.
AC_DEFUN([CURLEW_OPTIONAL], [
  AC_ARG_WITH([$2], [AS_HELP_STRING([--without-$2], [build without $5])], [], [with_$2=check])
  AS_IF([test "x$with_$2" != xno], [PKG_CHECK_MODULES([$1], [$3], [AC_DEFINE([HAVE_$1], [1], [Define for $5.])],
    [AS_IF([test "x$with_$2" = xcheck], [AC_MSG_WARN([building without $5, which needs $3 ($4)])],
      [AC_MSG_ERROR([$3 is missing
On Debian and Ubuntu: sudo apt install $4])])])])])
CURLEW_OPTIONAL([GSSAPI], [gssapi], [krb5-gssapi >= 1.18], [libkrb5-dev], [Kerberos logins])
CURLEW_OPTIONAL([GSASL], [gsasl], [libgsasl >= 2.2.0], [libgsasl-dev], [DIGEST-MD5 logins])

# Before 2.2.3, GNU SASL crashes at a DIGEST-MD5 field without a value. Distributions patch that and keep the version.
AS_IF([test -n "$GSASL_LIBS" && test "x$with_gsasl" != xno], [
  saved_libs=$LIBS LIBS="$GSASL_LIBS $LIBS" saved_cppflags=$CPPFLAGS CPPFLAGS="$GSASL_CFLAGS $CPPFLAGS"
  AC_RUN_IFELSE([AC_LANG_PROGRAM([#include <gsasl.h>], [[
    Gsasl *library; Gsasl_session *session; char *answer; size_t length;
    if (gsasl_init(&library) != GSASL_OK || gsasl_server_start(library, "DIGEST-MD5", &session) != GSASL_OK ||
        gsasl_step(session, "", 0, &answer, &length) != GSASL_NEEDS_MORE)
        return 1;
    gsasl_free(answer);
    gsasl_step(session, "username", 8, &answer, &length);
    gsasl_finish(session);
    gsasl_done(library);]])], [],
    [AC_MSG_ERROR([this GNU SASL lacks DIGEST-MD5, or crashes at a malformed token: update it, or use --without-gsasl
On Debian and Ubuntu: sudo apt install libgsasl-dev])], [:])
  LIBS=$saved_libs CPPFLAGS=$saved_cppflags])

# nghttp2 limits resets since 1.57, and in older versions that distributions have patched.
saved_libs=$LIBS LIBS="$NGHTTP2_LIBS $LIBS"
AC_CHECK_FUNCS([nghttp2_option_set_stream_reset_rate_limit])
LIBS=$saved_libs

# openapi/embed.py converts the contract to JSON. The first python3 in PATH may lack the system's modules, so try all.
AS_IF([test "x$enable_server" != xno], [AC_CACHE_CHECK([for python3 with the module yaml], [ac_cv_path_PYTHON_WITH_YAML],
  [AC_PATH_PROGS_FEATURE_CHECK([PYTHON_WITH_YAML], [python3],
    [AS_IF(["$ac_path_PYTHON_WITH_YAML" -c 'import yaml' 2>/dev/null],
      [ac_cv_path_PYTHON_WITH_YAML=$ac_path_PYTHON_WITH_YAML ac_path_PYTHON_WITH_YAML_found=:])],
    [AC_MSG_ERROR([the build needs python3 with the module yaml (PyYAML)
On Debian and Ubuntu: sudo apt install python3-yaml])])])])
AC_SUBST([PYTHON_WITH_YAML], [$ac_cv_path_PYTHON_WITH_YAML])

# Only `make check` needs cmocka. Version 2 deprecates macros whose successors Debian 12 lacks.
PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1.5], [have_cmocka=yes], [have_cmocka=no])
CMOCKA_CFLAGS="$CMOCKA_CFLAGS -DCMOCKA_DISABLE_DEPRECATION_WARNINGS"
AM_CONDITIONAL([CMOCKA], [test "x$have_cmocka" = xyes])

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat compiler warnings as errors])],
  [], [enable_werror=no])
AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers=LIST], [build with -fsanitize=LIST, e.g. address,undefined or thread])],
  [], [enable_sanitizers=no])
AC_ARG_ENABLE([coverage],
  [AS_HELP_STRING([--enable-coverage], [build with --coverage, for gcov])],
  [], [enable_coverage=no])
AC_ARG_ENABLE([fuzzers],
  [AS_HELP_STRING([--enable-fuzzers], [link the fuzz targets with libFuzzer (needs clang)])],
  [], [enable_fuzzers=no])
AC_ARG_WITH([systemdsystemunitdir],
  [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where the systemd unit goes])],
  [], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])

STRICT_CFLAGS="-std=gnu2x -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes -Wformat=2 -Wvla -Wundef -fno-strict-aliasing -fno-common -fstack-protector-strong"
STRICT_LDFLAGS=
AS_IF([test "x$enable_werror" = xyes], [WERROR=-Werror])
AC_SUBST([WERROR])
AS_IF([test "x$enable_sanitizers" != xno], [
  AS_IF([test "x$enable_sanitizers" = xyes], [enable_sanitizers=address,undefined])
  SANITIZER_FLAGS="-fsanitize=$enable_sanitizers -fno-sanitize-recover=all -fno-omit-frame-pointer"
  saved_CFLAGS=$CFLAGS
  CFLAGS="$CFLAGS $SANITIZER_FLAGS"
  AC_LINK_IFELSE([AC_LANG_PROGRAM()], [],
    [AC_MSG_ERROR([the compiler cannot link with $SANITIZER_FLAGS])])
  CFLAGS=$saved_CFLAGS
  STRICT_CFLAGS="$STRICT_CFLAGS $SANITIZER_FLAGS"
  STRICT_LDFLAGS="$STRICT_LDFLAGS $SANITIZER_FLAGS"
])
AS_IF([test "x$enable_coverage" = xyes], [
  STRICT_CFLAGS="$STRICT_CFLAGS --coverage -fprofile-update=atomic -O0"
  STRICT_LDFLAGS="$STRICT_LDFLAGS --coverage"
])
AS_IF([test "x$enable_fuzzers" = xyes], [
  STRICT_CFLAGS="$STRICT_CFLAGS -fsanitize=fuzzer-no-link"
  STRICT_LDFLAGS="$STRICT_LDFLAGS -fsanitize=fuzzer-no-link"
])
AM_CONDITIONAL([FUZZERS], [test "x$enable_fuzzers" = xyes])
AC_SUBST([STRICT_CFLAGS])
AC_SUBST([STRICT_LDFLAGS])

AC_CONFIG_HEADERS([config.h])
AC_CONFIG_FILES([Makefile])
AC_OUTPUT
