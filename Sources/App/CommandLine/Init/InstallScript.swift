/// The script that gives a host's folder to the service of the Debian package.
struct InstallScript {
    /// A checked name or address.
    let host: String
    let cluster: String
    /// Differs for each folder, so that the files of one cluster never replace those of another.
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
        tunnel=/etc/wireguard/wg0.conf
        # The checksums of what this folder has installed.
        record=$etc/.installed-\#(id)

        fail() { echo "$host: $1" >&2; exit 1; }
        is_recorded() { grep -qsxF "$(sha256sum <"$1") ${1##*/}" "$record"; }
        is_shipped() {
            dpkg-query --show --showformat='${Conffiles}' $name 2>/dev/null | grep -qF "$1 $(md5sum <"$1" | cut -c -32)"
        }
        try_install() {
            DEBIAN_FRONTEND=noninteractive apt-get install -qqy -o Dpkg::Options::=--force-confold \
                -o APT::Sandbox::User=root "$@" </dev/null
        }
        install_packages() { try_install "$@" || { apt-get update -qq && try_install "$@"; }; }
        # The package starts a standalone node.
        is_unused() {
            [ ! -e "$record" ] && (cd / && $name status --json 2>/dev/null) |
                grep '"cluster_mode":false' | grep '"todo_count":0[,}]' | grep -qv '"record_count"\|"waiting_edits"'
        }
        \#(StartScript.firstDatabaseFunctions(cluster: cluster))
        set_database_aside() {
            former=$(mktemp -d $data/former.XXXXXX)
            find $data/ -maxdepth 1 -name 'todos.db*' -exec mv -t "$former" {} +
        }
        run_unit() { systemctl "$1" "$2" || { journalctl --unit "$2" --lines 10 --no-pager >&2; false; }; }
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
        folder=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
        add="add a host with: $name init DIRECTORY --hosts NAME"
        $is_here || [ "${folder##*/}" = "$host" ] || fail "this script is for $host, but lies in $folder; $add"
        [ ! -e "$folder/wg0.conf" ] || grep -qxF "  name: \"$host\"" "$folder/config.yaml" ||
            fail "wg0.conf is for $host, but config.yaml has another node.name; $add"
        mkdir "$stage/files"
        for file in "$folder"/*; do
            case ${file##*/} in
            first.db) stage_as files/first.db "$file" ;;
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
        must_restart=false
        for file in *; do
            target=$etc/$file
            case $file in
            first.db) continue ;;
            wg0.conf) target=$tunnel ;;
            *.yaml) grep -q '[^[:space:]]' "./$file" || fail "$file is empty" ;;
            esac
            [ ! -e "$data/$file" ] || fail "$data/$file would hide the new file: move it away"
            [ ! -e "$target" ] || cmp -s "./$file" "$target" || is_recorded "$target" || is_shipped "$target" ||
                fail "$target exists, and is not from this folder: copy it into the folder, or remove it"
            [ "$file" = wg0.conf ] || { cmp -s "./$file" "$target" && is_recorded "$target"; } || must_restart=true
        done
        if [ -e ../backup.db ] && [ -e "$record" ]; then
            is_recorded ../backup.db || fail "only a new node takes --restore: see docs/backup.md#going-back-in-time"
            rm ../backup.db
        fi
        if [ -e ../backup.db ] && has_first; then
            fail "--restore founds another cluster than first.db: remove that file from the folders of all hosts"
        fi
        PATH=/usr/bin:$PATH
        was_synced=false
        # Sites may be away for days, and a hub that restarts is not synced without them.
        if [ -e "$record" ] && [ ! -e wg0.conf ] && (cd / && $name probe --synced >/dev/null 2>&1); then was_synced=true; fi
        [ ! -e ../package.deb ] || install_packages "$stage/package.deb"
        [ -x /usr/bin/$name ] || fail "the package is not installed: name its file, ${name}_VERSION_ARCH.deb"
        $name check-config config.yaml
        if [ -e wg0.conf ] && ! { command -v wg-quick && command -v ip; } >/dev/null; then
            install_packages --no-install-recommends wireguard-tools iproute2
        fi

        if [ -e ../backup.db ]; then
            install -d -m 700 -o $name -g $name $data
            rm -f $data/restored.db
            $name restore ../backup.db $data/restored.db --new-cluster >/dev/null
            systemctl stop $name
            # The package has started a standalone node, which may have data.
            set_database_aside
            mv $data/restored.db $data/todos.db
            echo "$(sha256sum <../backup.db) backup.db" >"$record"
            echo "$host: restored the backup. The former database is in $former."
        elif has_first && { ! has_database $data || is_unused; }; then
            install -d -m 700 -o $name -g $name $data
            draft_first $data
            chown $name: $data/draft.db
            systemctl stop $name
            # The package has started a standalone node, whose file may have tables of other programs.
            if [ -e $data/todos.db ]; then set_database_aside; fi
            rm -f $data/todos.db-wal $data/todos.db-shm
            mv $data/draft.db $data/todos.db
        fi
        rm -f first.db

        sums=$(grep -s ' backup.db$' "$record" || true; for file in *; do echo "$(sha256sum <"$file") $file"; done)
        action=
        if [ -e wg0.conf ]; then
            # A reload changes the peers, and keeps the connections of the others.
            action=reload-or-restart
            [ "$(grep -s '^Address\|^PostUp' $tunnel)" = "$(grep '^Address\|^PostUp' wg0.conf)" ] || action=restart
            install -d -m 700 ${tunnel%/*}
            install -m 600 wg0.conf $tunnel
            rm wg0.conf
        fi
        install -m 640 -g $name -- * $etc/
        echo "$sums" >"$record"
        cd /
        if [ -n "$action" ]; then
            systemctl --quiet enable wg-quick@wg0
            run_unit $action wg-quick@wg0 || fail "the tunnel did not start"
        fi
        action=start
        if $must_restart; then action=restart; fi
        run_unit $action $name || fail "the node did not start"
        # The next host may stop only after this one is back.
        if $was_synced; then
            $name probe --synced --wait 5m >/dev/null
        fi
        echo "$host: the node runs. '$name status' there tells what it waits for."

        """#
    }
}
