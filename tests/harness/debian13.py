# SPDX-License-Identifier: Apache-2.0
"""Gets files from the packages of Debian 13, for tests with newer programs than Debian 12 has."""
import fcntl
import os
import pathlib
import shutil
import subprocess
import tempfile

KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'
DOWNLOAD_DEADLINE_S = 300  # for each of the two apt-get calls


def mirror():
    """Returns the URL of the Debian mirror that this machine uses."""
    found = subprocess.run(['apt-get', 'indextargets', '--format', '$(REPO_URI)', 'Label: Debian', 'Identifier: Packages'],
                           capture_output=True, text=True, check=True).stdout.split()
    if not found:
        raise FileNotFoundError("apt has no list of Debian's packages; run apt-get update")
    return found[0]


def download(scratch, packages):
    """apt gets its own sources and state, so this needs no root and changes nothing on the machine."""
    (scratch / 'lists' / 'partial').mkdir(parents=True)
    (scratch / 'sources.list').write_text(f'deb [signed-by={KEYRING}] {mirror()} trixie main\n')
    (scratch / 'apt.conf').write_text(f"""
        Dir::Etc::SourceList "{scratch}/sources.list"; Dir::Etc::SourceParts "/dev/null";
        Dir::State::Lists "{scratch}/lists"; Dir::State::Status "/dev/null"; Dir::Cache "{scratch}";
        Acquire::Languages "none"; APT::Update::Error-Mode "any";
        #clear APT::Update::Pre-Invoke; #clear APT::Update::Post-Invoke; #clear APT::Update::Post-Invoke-Success;
        """)
    for command in (['update'], ['download', *packages]):
        subprocess.run(['apt-get', '-qq', '-c', scratch / 'apt.conf', *command], cwd=scratch, stdin=subprocess.DEVNULL,
                       capture_output=True, check=True, timeout=DOWNLOAD_DEADLINE_S)


def unpack(scratch, files, target):
    """Creates `target` atomically from the downloaded packages."""
    for package in scratch.glob('*.deb'):
        subprocess.run(['dpkg-deb', '-x', package, scratch / 'all'], capture_output=True, check=True)
    (scratch / 'chosen').mkdir()
    for file in files:
        shutil.copy(scratch / 'all' / file, scratch / 'chosen')
    (scratch / 'chosen').rename(target)


def fetch(target, packages, files):
    """Creates the directory `target` with these files of the packages, if it is missing. Returns the reason for a
    failure, or None. Several processes may call this concurrently."""
    try:
        target.parent.mkdir(exist_ok=True)
        with open(f'{target}.lock', 'w', encoding='utf-8') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not target.exists():
                with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
                    download(pathlib.Path(scratch), packages)
                    unpack(pathlib.Path(scratch), files, target)
    except (OSError, subprocess.SubprocessError) as error:
        reason = os.fsdecode(getattr(error, 'stderr', None) or b'').strip().rpartition('\n')[2] or error
        return f'cannot get {target.name} from Debian 13: {reason}'
    return None
