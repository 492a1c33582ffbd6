# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev` has the lists of packages, and release.sh has $scratch
# The tarballs for any Linux: both programs, with Debian 12's libraries and loader. Each architecture is built against
# its own tree of unpacked packages, so the libraries of this machine do not matter.

tarball_architectures=(amd64 arm64)

# machine_of ARCH: prints what `uname -m` calls a Debian architecture.
machine_of() {
    case $1 in
    amd64) echo x86_64 ;;
    arm64) echo aarch64 ;;
    *) echo "./dev tarball: there is none for \"$1\"; the architectures are: ${tarball_architectures[*]}" >&2; return 64 ;;
    esac
}

require_tarball_packages() {
    local architecture machine compilers=()
    for architecture in "$@"; do
        machine=$(machine_of "$architecture")
        [ "$machine" = "$(uname -m)" ] || compilers+=("gcc-${machine/_/-}-linux-gnu")
    done
    command -v apt-get >/dev/null || { echo './dev tarball: this needs Debian; the tarball then runs on any Linux' >&2; exit 69; }
    require_packages build-essential autoconf automake pkg-config python3-yaml debian-archive-keyring "${compilers[@]}"
}

# ---- Debian's packages ---------------------------------------------------------------------------

# begin_apt WORK ARCH: gives apt a state of its own in WORK/apt, in which nothing is installed. It keeps this machine's
# settings, such as a proxy, but not its hooks.
begin_apt() {
    local state=$1/apt suite
    mkdir -p "$state"/{lists/partial,archives/partial,empty}
    touch "$state/status"
    for suite in 'debian bookworm' 'debian bookworm-updates' 'debian-security bookworm-security'; do
        printf '%s [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/%s main\n' deb "$suite" deb-src "$suite"
    done >"$state/sources.list"
    cat >"$state/apt.conf" <<END
#clear APT::Update;
#clear APT::Architectures;
#clear APT::Default-Release;
APT { Architecture "$2"; Architectures { "$2"; }; Install-Recommends "false"; Sandbox::User "$(id -un)"; };
Acquire { Languages "none"; Retries "3"; };
Dir { State "$state"; State::status "$state/status"; Cache "$state"; };
Dir::Etc { SourceList "$state/sources.list"; SourceParts "$state/empty"; Preferences "$state/status"; PreferencesParts "$state/empty"; };
END
    quietly "$scratch/log" apt-get -c "$state/apt.conf" update --error-on=any
}

# make_sysroot WORK: unpacks the libraries and their headers into WORK/root. WORK/owners gets a line for each file:
# its path, package, source package and source version.
make_sysroot() {
    local package owner link wanted=(libc6-dev libcurl4-gnutls-dev)
    for package in "${build_packages[@]}"; do [[ $package != *-dev ]] || wanted+=("$package"); done
    quietly "$scratch/log" apt-get -c "$1/apt/apt.conf" install --download-only -y "${wanted[@]}"
    mkdir "$1/root"
    for package in "$1"/apt/archives/*.deb; do
        owner=$(dpkg-deb -W --showformat '${Package} ${source:Package} ${source:Version}' "$package")
        dpkg-deb -X "$package" "$1/root" | sed "s|^\.||; s|\$| $owner|"
    done >"$1/owners"
    # An absolute link would lead to a file of this machine.
    find "$1/root" -type l -lname '/*' | while read -r link; do ln -sfnr "$1/root$(readlink "$link")" "$link"; done
}

# ---- The contents --------------------------------------------------------------------------------

# build_programs SOURCE WORK MACHINE HOME: installs into WORK/staged. The programs use the loader and the libraries in
# HOME/lib. Their RPATH also holds for what the libraries load, and unlike LD_LIBRARY_PATH, no command inherits it.
# The different name in --build keeps configure from running programs, whose loader is not in its place.
build_programs() {
    local triplet=$3-linux-gnu root=$2/root libraries
    libraries=$root/usr/lib/$triplet
    mkdir "$2/build"
    quietly "$scratch/log" env -C "$2/build" CONFIG_SHELL=/bin/sh PKG_CONFIG=pkg-config PKG_CONFIG_PATH= PKG_CONFIG_SYSROOT_DIR="$root" \
        PKG_CONFIG_LIBDIR="$libraries/pkgconfig:$root/usr/share/pkgconfig" "$(realpath --relative-to="$2/build" "$1")/configure" \
        --build="$(uname -m)-build-linux-gnu" --host="$triplet" --prefix=/opt/curlew/current --disable-dependency-tracking --with-gsasl --with-gssapi \
        CC="$triplet-gcc --sysroot=$root" CFLAGS='-O2 -fstack-clash-protection' \
        CPPFLAGS="-D_FORTIFY_SOURCE=2 -isystem $root/usr/include/$triplet -isystem $root/usr/include" \
        LDFLAGS="-B$libraries -L$libraries -Wl,-rpath-link,$libraries:$root/lib/$triplet,-z,relro,-z,now,--disable-new-dtags,-rpath,$4/lib,--dynamic-linker,$4/lib/ld.so"
    # Relative paths let ccache find its results again.
    CCACHE_BASEDIR=$scratch quietly "$scratch/log" make -C "$2/build" -j"$(nproc)" install DESTDIR="$2/staged"
}

needed_by() { readelf -d "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'; }

# copy_library WORK MACHINE TREE NAME: copies a library and those that it needs to TREE/lib, and prints their paths.
copy_library() {
    local file name copy=$3/lib/$4
    [[ $4 != ld-linux* ]] || copy=$3/lib/ld.so
    [ ! -e "$copy" ] || return 0
    file=$1/root/lib/$2-linux-gnu/$4
    [ -e "$file" ] || file=$1/root/usr/lib/$2-linux-gnu/$4
    install -m 755 "$file" "$copy"
    echo "${file#"$1/root"}"
    for name in $(needed_by "$file"); do copy_library "$1" "$2" "$3" "$name"; done
}

# copy_libraries WORK MACHINE TREE: glibc loads libgcc_s for a backtrace, and the modules that the host's nsswitch.conf
# names. The host's modules work with this glibc, but the other parts of the host's glibc do not, so all are included.
copy_libraries() {
    local name
    for name in $(needed_by "$3"/bin/*) libgcc_s.so.1 libnss_{compat,dns,files,hesiod}.so.2 lib{anl,nsl,rt,util}.so.1 lib{dl,resolv}.so.2 \
        libm.so.6 libpthread.so.0; do
        copy_library "$@" "$name"
    done
}

# describe_libraries WORK TREE: lists the libraries of WORK/copied, and copies their licences. Those refer to Debian's
# common licences.
describe_libraries() {
    local package
    awk 'NR == FNR {copied[$1]; next} $1 in copied {sub(".*/", "", $1); print}' "$1/copied" "$1/owners" | LC_ALL=C sort >"$1/libraries"
    [ "$(wc -l <"$1/libraries")" -eq "$(wc -l <"$1/copied")" ] || { echo './dev tarball: a library has no package' >&2; return 70; }
    cut -d ' ' -f 2 "$1/libraries" | while read -r package; do
        install -D -m 644 "$1/root/usr/share/doc/$package/copyright" "$2/licenses/$package"
    done
    quietly "$scratch/log" env -C "$1" apt-get -c "$1/apt/apt.conf" download base-files
    dpkg-deb --fsys-tarfile "$1"/base-files_*.deb | tar x -C "$2/licenses" --strip-components=3 ./usr/share/common-licenses
    cat - "$1/libraries" >"$2/LIBRARIES" <<'END'
# The files in lib/ are unchanged libraries of Debian 12; ld.so is ld-linux*. licenses/ has the licence of each package.
# You may replace them with your own builds. Their sources are in the file curlew_VERSION_library-sources.tar of the
# same release, and at https://snapshot.debian.org/package/SOURCE/SOURCE-VERSION/.
# LIBRARY PACKAGE SOURCE SOURCE-VERSION
END
}

# make_linux_tarball SOURCE ARCH OUT: SOURCE has a configure. Each build has a directory of its own in /opt/curlew, which
# is named after its source and its packages.
make_linux_tarball() {
    local work=$scratch/$2 machine version name tree
    machine=$(machine_of "$2") version=$(version_of "$1") tree=$work/curlew/new
    begin_apt "$work" "$2"
    make_sysroot "$work"
    name=$version-$( (cd "$1" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 cat "$work/owners") | sha256sum | cut -c 1-8)
    build_programs "$1" "$work" "$machine" "/opt/curlew/$name"
    mkdir "$work/curlew"
    mv "$work/staged/opt/curlew/current" "$tree"
    rm -r "${tree:?}/sbin"
    "$machine-linux-gnu-strip" --strip-debug "$tree"/bin/*
    copy_libraries "$work" "$machine" "$tree" >"$work/copied"
    describe_libraries "$work" "$tree"
    cp "$1/LICENSE" "$tree"
    cp "$1/console/js-yaml.LICENSE" "$tree/licenses/js-yaml"
    sed "s/@NAME@/$name/; s/@MACHINE@/$machine/" "$1/tools/tarball-install.sh" >"$tree/install"
    chmod +x "$tree/install"
    (cd "$tree" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum) >"$work/SHA256SUMS"
    mv "$work/SHA256SUMS" "$tree"
    # It has no entry for a directory that may exist already, whose owner and mode tar would change.
    tar c -C "$work" --format=ustar --owner=0 --group=0 --numeric-owner --sort=name --mode=u+w,go=rX --mtime="$1/configure.ac" curlew/new |
        gzip -n >"$3/curlew_${version}_linux_$2.tar.gz"
}

run_tarball() {
    local architecture=${1:-$(dpkg --print-architecture 2>/dev/null || echo amd64)}
    [ $# -le 1 ] || { usage >&2; exit 64; }
    require_tarball_packages "$architecture"
    begin_scratch
    echo "./dev: building the tarball for $architecture, which takes about two minutes"
    copy_source "$scratch/curlew"
    [ -x "$scratch/curlew/configure" ] || quietly "$scratch/log" env -C "$scratch/curlew" autoreconf -fi
    make_linux_tarball "$scratch/curlew" "$architecture" "$scratch"
    mkdir -p build/tarballs
    rm -f build/tarballs/*_"$architecture".tar.gz
    mv "$scratch"/*.tar.gz build/tarballs
    ls -sh "$PWD"/build/tarballs/*_"$architecture".tar.gz
}

# run_sources [DIR]: adds Debian's sources of the libraries in the tarballs of DIR to that directory. It is no part of
# `./dev release`, because some mirrors lack source packages, and only a release that is published needs them.
run_sources() {
    local directory=${1:-build/release} tarballs file sources name
    tarballs=("$directory"/curlew_*_linux_*.tar.gz)
    [ -e "${tarballs[0]}" ] || { echo "./dev sources: $directory has no tarball for any Linux; run ./dev release first" >&2; exit 66; }
    name=$(basename "${tarballs[0]%_linux_*}")_library-sources
    begin_scratch
    for file in "${tarballs[@]}"; do tar xOf "$file" curlew/new/LIBRARIES; done >"$scratch/libraries"
    mapfile -t sources < <(awk '!/^#/ {print $3 "=" $4}' "$scratch/libraries" | sort -u)
    begin_apt "$scratch" "${tarball_architectures[0]}"
    mkdir "$scratch/$name"
    quietly "$scratch/log" env -C "$scratch/$name" apt-get -c "$scratch/apt/apt.conf" source --download-only --only-source "${sources[@]}" ||
        { echo './dev sources: the mirror lacks some sources; if Debian has updated a library since, repeat ./dev release' >&2; exit 69; }
    tar c -C "$scratch" --owner=0 --group=0 --numeric-owner --sort=name --mode=u+w,go=rX -f "$directory/$name.tar" "$name"
    write_checksums "$directory"
    ls -sh "$directory/$name.tar"
}
