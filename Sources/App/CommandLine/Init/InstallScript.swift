/// The script that gives a host's folder to the service of the Debian package.
struct InstallScript {
    /// A checked name or address.
    let host: String
    /// Differs for each run of `init`, so that the files of one cluster never replace those of another.
    let id: String

    var text: String {
        #"""
        #!/bin/sh
        # Runs this folder's node under systemd: install [--here] [--restore BACKUP] [PACKAGE.deb]
        # It reaches the host by ssh, as root or a user whose sudo asks for no password. With --here, this machine is
        # the host. Repeat it after a change of these files. It replaces only those that it has installed itself.
        set -eu
        host='\#(host)'
        name=auto-cluster-sync
        etc=/etc/$name
        data=/var/lib/$name
        # The checksums of what this folder has installed.
        record=$etc/.installed-\#(id)

        fail() { echo "$host: $1" >&2; exit 1; }
        is_recorded() { grep -qsxF "$(sha256sum <"$1") ${1##*/}" "$record"; }
        is_shipped() {
            dpkg-query --show --showformat='${Conffiles}' $name 2>/dev/null | grep -qF "$1 $(md5sum <"$1" | cut -c -32)"
        }
        install_package() {
            DEBIAN_FRONTEND=noninteractive apt-get install -qqy -o Dpkg::Options::=--force-confold \
                -o APT::Sandbox::User=root "$stage/package.deb" </dev/null
        }
        stage_as() {
            [ -f "$2" ] || fail "$2 is no file; expected [--here] [--restore BACKUP] [PACKAGE.deb]"
            [ -r "$2" ] || fail "cannot read $2"
            [ ! -e "$stage/$1" ] || fail "expected one ${1%.*}, found also $2"
            ln -s "$(realpath -- "$2")" "$stage/$1"
        }

        stage=$(mktemp -d)
        trap 'rm -rf "$stage"' EXIT
        trap 'exit 130' HUP INT TERM
        is_here=false
        while [ $# -gt 0 ]; do
            case $1 in
            --here) is_here=true ;;
            --restore) shift; stage_as backup.db "${1-}" ;;
            *'*'*) ;; # A pattern that matches no file: the host may have the package.
            *) stage_as package.deb "$1" ;;
            esac
            shift
        done
        mkdir "$stage/files"
        for file in "$(dirname -- "$0")"/*; do
            case ${file##*/} in
            install | start | node.log | node.pid | *.deb | *.db | *.db[-.]*) ;;
            *) [ -d "$file" ] || stage_as "files/${file##*/}" "$file" ;;
            esac
        done

        if ! $is_here; then
            stage_as files/install "$0"
            tar -chf - -C "$stage" . | ssh "$host" 'set -e; copy=$(mktemp -d -p /var/tmp); trap "rm -rf $copy" EXIT
                cd "$copy"; tar -xof -; set -- sh files/install --here
                [ ! -e backup.db ] || set -- "$@" --restore backup.db
                [ ! -e package.deb ] || set -- "$@" package.deb
                [ "$(id -u)" = 0 ] || set -- sudo -n "$@"
                "$@"'
            exit
        fi

        [ "$(id -u)" = 0 ] || fail "--here needs root"
        cd "$stage/files"
        for file in *; do
            case $file in *.yaml) grep -q '[^[:space:]]' "./$file" || fail "$file is empty" ;; esac
            [ ! -e "$data/$file" ] || fail "$data/$file would hide the new file: move it away"
            [ ! -e "$etc/$file" ] || cmp -s "./$file" "$etc/$file" || is_recorded "$etc/$file" || is_shipped "$etc/$file" ||
                fail "$etc/$file exists, and is not from this folder: copy it into the folder, or remove it"
        done
        if [ -e ../backup.db ] && [ -e "$record" ]; then
            is_recorded ../backup.db || fail "only a new node takes --restore: see docs/backup.md#going-back-in-time"
            rm ../backup.db
        fi
        PATH=/usr/bin:$PATH
        was_synced=false
        if [ -e "$record" ] && (cd / && $name probe --synced >/dev/null 2>&1); then was_synced=true; fi
        [ ! -e ../package.deb ] || install_package || { apt-get update -qq && install_package; }
        [ -x /usr/bin/$name ] || fail "the package is not installed: name its file, ${name}_VERSION_ARCH.deb"
        $name check-config config.yaml

        if [ -e ../backup.db ]; then
            install -d -m 700 -o $name -g $name $data
            rm -f $data/restored.db
            $name restore ../backup.db $data/restored.db --new-cluster >/dev/null
            systemctl stop $name
            # The package has started a standalone node, which may have data.
            former=$(mktemp -d $data/former.XXXXXX)
            find $data/ -maxdepth 1 -name 'todos.db*' -exec mv -t "$former" {} +
            mv $data/restored.db $data/todos.db
            echo "$(sha256sum <../backup.db) backup.db" >"$record"
            echo "$host: restored the backup. The former database is in $former."
        fi

        install -m 640 -g $name -- * $etc/
        sums=$(grep -s ' backup.db$' "$record" || true; for file in *; do echo "$(sha256sum <"$file") $file"; done)
        echo "$sums" >"$record"
        cd /
        systemctl restart $name || { journalctl --unit $name --lines 10 --no-pager >&2; fail "the node did not start"; }
        # The next host may stop only after this one is back.
        if $was_synced; then
            $name probe --synced --wait 5m >/dev/null
        fi
        echo "$host: the node runs."

        """#
    }
}
