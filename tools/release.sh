# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev`, which sources this file, has the lists of packages
# `./dev package`, `tarball`, `release` and `sources`. They build in a temporary directory, so that no local file gets
# into the result.
source tools/tarball.sh

scratch=

begin_scratch() {
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
}

# field_of DIR N: prints the Nth argument of AC_INIT in DIR/configure.ac.
field_of() { sed -n 's/^AC_INIT(\(.*\))$/\1/p' "$1/configure.ac" | tr -d '[] ' | cut -d, -f"$2"; }
version_of() { field_of "$1" 2; }

# quietly LOG COMMAND...: runs a command, and shows the end of its output only if it fails.
quietly() {
    "${@:2}" >"$1" 2>&1 && return
    tail -n 40 "$1" >&2
    return 1
}

# copy_source DIR: creates DIR with the files of the last commit. An unpacked tarball has no commits, so there it
# copies the tree.
copy_source() {
    mkdir "$1"
    if [ -e .git ]; then
        git diff --quiet HEAD || echo './dev: uncommitted changes are left out' >&2
        git archive HEAD | tar x -C "$1"
    else
        tar c --exclude=./build --exclude='./build-*' --exclude=./data . | tar x -C "$1"
    fi
}

# ---- Debian packages -----------------------------------------------------------------------------

# make_packages SOURCE OUT: builds the packages in SOURCE, a directory in $scratch. The generated Debian changelog only
# points to CHANGELOG.md. Its date is that of the sources.
make_packages() {
    printf 'curlew (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md for the changes.\n\n -- %s  %s\n' "$(version_of "$1")" \
        "$(sed -n 's/^Maintainer: //p' "$1/debian/control")" "$(date -Rur "$1/configure.ac")" >"$1/debian/changelog"
    quietly "$scratch/log" env -C "$1" dpkg-buildpackage -b -us -uc
    # Each version of lintian has other findings, and Ubuntu's refuses the distribution "unstable".
    [[ $(cat /etc/debian_version) != 12.* ]] || lintian --allow-root --fail-on error,warning "$scratch"/*.changes
    mkdir -p "$2"
    rm -f "$2"/*.deb
    cp "$scratch"/*.deb "$2"
}

run_package() {
    require_packages "${build_packages[@]}" "${package_packages[@]}"
    begin_scratch
    echo './dev: building the packages, which takes about two minutes'
    copy_source "$scratch/curlew"
    # This command is for installing. A release runs `make check`.
    DEB_BUILD_OPTIONS="nocheck ${DEB_BUILD_OPTIONS:-}" DEB_BUILD_PROFILES=nocheck make_packages "$scratch/curlew" build/packages
    ls -sh "$PWD"/build/packages/*.deb
}

# ---- The files of a release ----------------------------------------------------------------------

# print_changes SOURCE: prints the section of CHANGELOG.md for the version of SOURCE, or fails if there is none. Its
# links lead to the manual of this commit, because the text is read outside the tree.
print_changes() {
    local version home
    version=$(version_of "$1")
    home=$(field_of "$1" 3)
    grep -qxF "## $version" "$1/CHANGELOG.md" || { echo "./dev release: CHANGELOG.md has no section \"## $version\"" >&2; return 65; }
    echo "# Curlew $version"
    awk -v title="## $version" '/^## / {inside = $0 == title; next} inside' "$1/CHANGELOG.md" |
        sed -E "s,\]\(([^):#]+(#[^)]*)?)\),](${home%/issues}/blob/$(git rev-parse HEAD)/\1),g"
}

# make_source_tarball SOURCE OUT: all files get the time of the commit and no owner, so the same commit gives the same bytes.
# With equal times, make does not try to run autotools.
make_source_tarball() {
    local options
    options="--owner=0 --group=0 --numeric-owner --sort=name --mode=u+w,go=rX --mtime=@$(git log -1 --format=%ct)"
    options+=' --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime'
    quietly "$scratch/log" env -C "$1" TAR_OPTIONS="$options" sh -ec 'autoreconf -fi; ./configure; make dist'
    mv "$1"/curlew-*.tar.xz "$2"
}

# make_npm_tarball SOURCE OUT: packs the JavaScript client as `npm pack` does, so that a release needs no npm.
make_npm_tarball() {
    (cd "$1/clients/js" && tar c --owner=0 --group=0 --numeric-owner --mode=u+w,go=rX --transform 's,^,package/,' -- *) |
        gzip -n >"$2/curlew-client-$(version_of "$1").tgz"
}

# make_image SOURCE OUT: uses no cached layers, so that the image has today's libraries.
make_image() {
    local version base
    version=$(version_of "$1")
    base=$(docker/base-image.sh)
    quietly "$scratch/log" docker build --no-cache --force-rm -f "$1/docker/Dockerfile" -t "curlew:$version" \
        --build-arg "BASE=$base" --build-arg "VERSION=$version" "$1"
    docker image prune -f --filter label=curlew.stage=build >/dev/null
    docker save "curlew:$version" | gzip -n >"$2/curlew-image_${version}_$(dpkg --print-architecture).tar.gz"
}

write_checksums() { (cd "$1" && sha256sum -- *curlew* >SHA256SUMS); }

# Builds everything else from the source tarball, which shows that it is complete. The files appear in
# build/release only when all of them are made.
run_release() {
    local out tree architecture
    require_git
    begin_scratch
    copy_source "$scratch/commit"
    out=$scratch/release
    tree=curlew-$(version_of "$scratch/commit")
    mkdir "$out"
    print_changes "$scratch/commit" >"$out/$tree-changes.md"
    docker version >/dev/null 2>&1 ||
        { echo './dev release: Docker does not answer; install docker.io, and run this as root or in the group docker' >&2; exit 69; }
    require_packages "${build_packages[@]}" "${test_packages[@]}" "${package_packages[@]}" mmdebstrap
    require_tarball_packages "${tarball_architectures[@]}"
    echo "./dev: building $tree from commit $(git rev-parse --short HEAD), which takes about twelve minutes"
    make_source_tarball "$scratch/commit" "$out"
    tar x -C "$scratch" -f "$out/$tree.tar.xz"
    make_npm_tarball "$scratch/$tree" "$out"
    for architecture in "${tarball_architectures[@]}"; do make_linux_tarball "$scratch/$tree" "$architecture" "$out"; done
    make_image "$scratch/$tree" "$out"
    make_packages "$scratch/$tree" "$out"
    write_checksums "$out"
    rm -rf build/release
    mkdir -p build
    mv "$out" build/release
    ls -sh1 "$PWD"/build/release/*
}
