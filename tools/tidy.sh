#!/bin/sh
# Checks the project's rules that a compiler does not check. Prints every violation, and fails if there is one.
# $folders holds several words, and no file name in the tree contains a space.
# shellcheck disable=SC2013,SC2044,SC2046,SC2086
set -u
cd "$(dirname "$0")/.." || exit 1
violations=0
report() {
    [ -z "$1" ] || { printf '%s\n' "$2:" "$1"; violations=1; }
}

# docs/architecture.md gives the order of the layers: base < paxos < ... A layer may include only lower layers.
# A bar separates two layers of the same height, which must not include each other.
order=$(sed -n 's/.*(`\(base < [a-z <|]*\)`).*/\1/p' docs/architecture.md)
folders=$(echo "$order" | tr -d '<|')
[ -n "$order" ] || { echo 'docs/architecture.md does not give the order of the layers'; exit 1; }
report "$(grep -roE '#include "[^"]+/[^"]+"' $folders --include='*.[ch]' | awk -F '[:"]' -v order="$order" '
    BEGIN {gsub(/ /, "", order); for (i = split(order, layers, "<"); i > 0; i--)
        for (j = split(layers[i], siblings, "|"); j > 0; j--) height[siblings[j]] = i}
    {split($1, from, "/"); split($3, to, "/")}
    from[1] != to[1] && height[to[1]] >= height[from[1]]')" 'includes a layer that is not below its own in docs/architecture.md'

# The table in docs/architecture.md orders the folders of each layer, and lists their public headers. Only a folder and
# its subfolders may include its other headers. A row "as a part of" the folder above it has the same place in the order.
report "$({ sed -n '/^## Circles/q; s/^| `\([a-z/]*\/\)` |.*| \(.*\) |$/row \1 \2/p' docs/architecture.md
    grep -roE '#include "[^"]+/[^"]+"' $folders --include='*.[ch]' | tr ':"' '  '; } | awk '
    function folder(path) {sub("[^/]*$", "", path); return path}
    function layer(path) {sub("/.*", "", path); return path}
    $1 == "row" {rank[$2] = /as a part of/ ? NR - 1 : NR; public[$2] = $0; next}
    {from = folder($1); to = folder($3); listed = index(public[to], "`" substr($3, length(to) + 1) "`") > 0}
    layer(from) == layer(to) && rank[to] > rank[from] {print $1 " includes " $3 ", whose folder is later in the table"}
    index(from, to) == 1 || layer(from) == layer(to) && public[to] ~ /for its layer/ {next}
    public[to] ~ /^row [^ ]* all/ ? listed : !listed {print $1 " includes " $3 ", which is not public"}')" \
    'includes that the table in docs/architecture.md does not allow'
report "$(find $folders -name '*.[ch]' | sed 's|[^/]*$||' | sort -u | while read -r component; do
    grep -qF "| \`$component\` |" docs/architecture.md || echo "$component"; done)" 'folder that is not in the table of components in docs/architecture.md'
report "$(find $folders -name '*.c' | sed 's|[^/]*$||' | sort | uniq -c | awk '$1 > 25 && $2 != "cli/subcommands/" {print $2 ": " $1}')" \
    'folder with more than 25 .c files: divide it'
report "$(grep -roE '#include "[^"]+/[^"]+"' $folders --include='*.h' |
    sed 's/:#include "/ /; s/"$//' | tsort 2>&1 >/dev/null)" 'headers that include each other in a cycle'

report "$(grep -rln '<lmdb.h>' --include='*.[ch]' $folders | grep -v 'storage/db/tables')" '<lmdb.h> outside storage/db/tables'
report "$(grep -rln '<microhttpd.h>' --include='*.[ch]' $folders | grep -v '^api/http/')" '<microhttpd.h> outside api/http/'
report "$(grep -rln '<nghttp2/' --include='*.[ch]' $folders | grep -v -e '^paxos/net/' -e '^api/http/')" '<nghttp2/> outside paxos/net/ and api/http/'
report "$(grep -rln '<curl/' --include='*.[ch]' $folders | grep -v -e '^cli/client/' -e '^api/jwt/fetch.c' -e '^base/libcurl.h')" '<curl/> outside cli/client/, api/jwt/fetch.c and base/libcurl.h'
report "$(grep -nE '#include (<(time|pthread|unistd|stdio|uv|sys/.*)\.h>|"paxos/net/)' paxos/*.[ch])" 'the core is pure: no clock, thread, file or socket'

# Forbidden calls, unfinished work, sizes, and files that the build would miss.
report "$(grep -rnE '\b(strcpy|sprintf|strcat|atoi|gets|rand)\(' $folders --include='*.c')" 'unbounded or unchecked library call'
report "$(grep -rn '<assert.h>' $folders)" 'assert.h: use base/assert.h'
report "$(grep -rnE '\b(TODO|FIXME|XXX)\b|#if 0' $folders tests bench tools docs README.md --include='*.[chmp]*' | grep -v tidy.sh)" 'marker of unfinished work'
report "$(find $folders tests bench -name '*.c' -exec wc -l {} + | awk '$2 != "total" && $1 > 800 {print $2 ": " $1 " lines"}')" 'file longer than 800 lines'
report "$(find $folders tests bench -name '*.[ch]' -exec awk '
    FNR == 1 && $0 != "// SPDX-License-Identifier: Apache-2.0" || FNR == 2 && !/^\/\/ / {print FILENAME}
    FNR == 2 {nextfile}' {} +)" 'file that does not begin with the licence line and a comment on its purpose'
makefiles=$(find $folders -name '*.mk' -exec cat {} +)
report "$(for f in $(find $folders -name '*.[ch]'); do
    case $makefiles in *"$f"*) ;; *) echo "$f" ;; esac; done)" 'file that is not listed in any .mk file'
report "$(for d in $(sed -n 's|^include $(srcdir)/\([a-z]*\)/.*|\1|p' Makefile.am | sort -u); do
    grep -qx "!$d" .dockerignore || echo "$d"; done)" 'directory that .dockerignore excludes from the image'

# Only configure.ac defines the version; everything else reads it from there, or is compared with it.
version=$(sed -n 's/^AC_INIT(\[curlew\], \[\(.*\)\], \[http.*/\1/p' configure.ac)
report "$(grep -rnE --exclude=Chart.yaml --exclude=go.mod --exclude=go.sum "(^|[^0-9.])$(echo "$version" | sed 's/\./\\./g')([^0-9.]|\$)" $folders docs docker debian openapi tests bench tools dev README.md SECURITY.md)" 'repeats the version from configure.ac'
report "$(grep -LF "\"version\": \"$version\"" package.json clients/js/package.json; grep -LxF "version = \"$version\"" clients/python/pyproject.toml
    grep -LxF "version: $version" docker/chart/Chart.yaml)" "package that does not have version $version"
report "$(grep -m 1 '^## ' CHANGELOG.md | grep -vxF "## $version")" "CHANGELOG.md does not begin with version $version"

# Functions fit on a page: from the opening to the closing brace in the first column.
report "$(find $folders -name '*.c' -exec awk '
    /^{/ {start = FNR} /^}/ && start {if (FNR - start > 70) print FILENAME ":" start ": " FNR - start " lines"; start = 0}' {} +)" 'function longer than 70 lines'

report "$(grep -n '^```console' README.md docs/*.md)" 'examples are `sh` blocks to paste, with the output in a block without a language: see tests/harness/examples.py'
report "$(grep -rnE '^.{101}' $folders tests bench --include='*.[ch]')" 'line of C longer than 100 columns: wrap the comment'
report "$(awk '{gsub(/\t/, "    ")} length > 120 {print FILENAME ":" FNR}' clients/js/*.[jt]s clients/python/curlew/*.py $(find clients/go -name '*.go' ! -name '*_test.go'))" 'line of a client longer than 120 columns'
report "$(sh tools/names.sh)" 'names in the documents that do not exist in the source'

[ $violations -eq 0 ] && echo 'tidy: 1 passed'
exit $violations
