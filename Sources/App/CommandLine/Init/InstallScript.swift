internal import ACSNodeConfiguration
internal import Foundation

/// The script that gives a host's folder to the service of the Debian package.
struct InstallScript {
    static let fileName: String = "install"
    /// That of ssh. Nothing has changed on the host.
    static let unreachedStatus: Int = 255

    /// A checked name or address.
    let host: String
    let cluster: String
    /// Differs for each folder, so that the files of one cluster never replace those of another.
    let id: String
    /// The hub through whose tunnel a site is reached.
    let hub: String?

    var text: String {
        #"""
        #!/bin/sh
        # Runs this folder's node under systemd: install [--here] [--force] [--restore BACKUP [--new-cluster]] [PACKAGE.deb]
        # It reaches the host by ssh, as root or a user whose sudo asks for no password, and a site through its hub if it can.
        # With --here, this machine is the host. With --force, data that the host's node already has becomes part of the cluster.
        # Repeat it after a change of these files. It replaces only those that it has installed itself.
        set -eu
        host='\#(host)'
        hub='\#(hub ?? "")'
        name=auto-cluster-sync
        etc=/etc/$name
        data=/var/lib/$name
        tunnel=/etc/wireguard/wg0.conf
        unit=\#(TunnelScript.unitName)
        drop_in=\#(TunnelScript.dropInFolder)/$name.conf
        # The checksum and the version of the last package, which any user may read.
        receipt=/var/cache/$name.package
        # The checksums of what this folder has installed.
        record=$etc/.installed-\#(id)
        # What a run that has failed or was interrupted leaves to the next.
        pending=$record.pending
        # A new certificate needs no restart.
        reload=$record.reload

        fail() { echo "$host: $1" >&2; exit 1; }
        is_recorded() { grep -qsxF "$(sha256sum <"$1") ${1##*/}" "$record"; }
        is_shipped() {
            dpkg-query --show --showformat='${Conffiles}' $name 2>/dev/null | grep -qF "$1 $(md5sum <"$1" | cut -c -32)"
        }
        # A host may be updating itself. apt has an option to wait for the lock of dpkg, but none for its own two.
        run_apt() {
            for try in $(seq 120); do
                status=0
                LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get "$@" </dev/null 2>"$stage/.apt" || status=$?
                if [ $status = 0 ] || ! grep -q 'Could not get lock' "$stage/.apt"; then
                    cat "$stage/.apt" >&2
                    return $status
                fi
                [ "$try" != 1 ] || echo "$host: waiting for another program that uses apt or dpkg."
                sleep 5
            done
            cat "$stage/.apt" >&2
            fail "another program has used apt or dpkg for 10 minutes"
        }
        try_install() { run_apt install -qqy -o Dpkg::Options::=--force-confold -o APT::Sandbox::User=root "$@"; }
        install_packages() { try_install "$@" || { run_apt update -qq && try_install "$@"; }; }
        # The package starts a standalone node.
        is_unused() {
            [ ! -e "$record" ] && (cd / && $name status --json 2>/dev/null) |
                grep '"cluster_mode":false' | grep '"todo_count":0[,}]' | grep -qv '"record_count"\|"waiting_edits"'
        }
        \#(StartScript.firstDatabaseFunctions(cluster: cluster))
        # For a host that this folder has never reached.
        refuse_own_data() {
            program=/usr/bin/$name
            # A removed package leaves its database.
            if [ ! -x $program ] && [ -e ../package.deb ] && dpkg-deb --extract ../package.deb ../unpacked; then
                program=../unpacked$program
            fi
            report=$($program check $data/todos.db --json 2>/dev/null) || true
            count() { echo "$report" | sed -n "s/.*\"$1_count\":\([0-9][0-9]*\).*/\1/p"; }
            case $(count todo),$(count record),$(count foreign) in
            0,0,0 | 0,,0) return ;;
            ,*) found="may have data, but cannot be checked" ;;
            *) found="has data of its own (todos: $(($(count todo) + $(count foreign))), records: $(count record))" ;;
            esac
            if has_first; then
                ! $program init . --check-backup $data/todos.db 2>/dev/null || return 0
            else
                own=$(sed -n '/^cluster:/,$s/^  name: "\(.*\)"$/\1/p' config.yaml | head -n 1)
                ! echo "$report" | grep -qF "\"cluster\":\"${own:-\#(cluster)}\"" || return 0
            fi
            fail "$data/todos.db $found. That data would become part of the cluster, so nothing is changed. \
        To do without it, run 'systemctl stop $name' on the host, and move $data/todos.db* away. To bring it in, add --force"
        }
        set_database_aside() {
            former=$(mktemp -d $data/former.XXXXXX)
            find $data/ -maxdepth 1 -name 'todos.db*' -exec mv -t "$former" {} +
        }
        run_unit() { systemctl "$1" "$2" || { journalctl --unit "$2" --lines 10 --no-pager >&2; false; }; }
        remote() {
            set -- -o ConnectTimeout=15 "$host" "$1"
            # With ProxyJump, ssh would spend all its time on a dead first address of the hub. An option's first value counts.
            [ -z "$address" ] || set -- -o "ProxyCommand=ssh -o ConnectTimeout=10 -W %h:%p $hub" -o ConnectTimeout=30 \
                -o "HostName=$address" -o "HostKeyAlias=$host" "$@"
            # The connection outlasts a restart of the tunnel.
            ssh -o ServerAliveInterval=15 -o ServerAliveCountMax=12 "$@"
        }
        version="dpkg-query --show --showformat='\${Status} \${Version}' $name"
        reach() { found=$(remote "cat $receipt 2>/dev/null; $version 2>/dev/null; true" </dev/null 2>>"$stage/.errors"); }
        note_pending() { echo "$1 $awaited" >$pending && sync $pending; }
        hooks() { grep -s '^Address\|^DNS\|^PreUp\|^PostUp' "$1" | grep -v '%i/forwarding$\|wg show %i &&' || true; }
        start_tunnel() {
            install -d -m 700 ${tunnel%/*} && install -m 600 "$1" $tunnel.new &&
                sync $tunnel.new $etc/tunnel /etc/systemd/system/$unit ${drop_in%/*}/* && mv $tunnel.new $tunnel &&
                sh $etc/tunnel filter && run_unit "$2" wg-quick@wg0 && run_unit restart $unit
        }
        # A refusal is an answer too.
        reaches_hub() {
            network=$(sed -n 's|^Address = \([0-9.]*\)\.[0-9]*/.*|\1|p' $tunnel)
            knock=": </dev/tcp/$network.1/\#(Placement.publishPort) && echo refused"
            [ -n "$hub" ] && LC_ALL=C timeout 3 bash -c "$knock" 2>&1 | grep -q refused
        }
        # A site's first peer is its hub.
        endpoints() { awk '/^\[Peer/ { n++ } n == 1 && sub(/^(# )?Endpoint *= */, "") { print $1 }' "$1" | tr -d '[]'; }
        # The hub calls a site that it knows, so the tunnel works with a wrong endpoint until the next long pause.
        dials_hub() {
            [ "$(endpoints $tunnel)" = "$(endpoints "$stage/former.conf")" ] || for endpoint in $(endpoints $tunnel); do
                getent ahosts "${endpoint%:*}" | awk -v port="${endpoint##*:}" '{ print $1 ":" port }'
            done | grep -qxF "$(wg show wg0 endpoints | cut -f 2 | tr -d '[]')"
        }
        await_hub() {
            for _ in $(seq "$1"); do if reaches_hub && dials_hub; then return 0; else sleep 2; fi; done
            [ "$1" = 0 ]
        }
        # After the loss of its disk, the first host waits for a member like any other.
        forget_founder() { rm -f "$folder/founder.db" || echo "$host: remove founder.db from its folder" >&2; }
        stage_as() {
            [ -f "$2" ] || fail "$2 is no file; expected [--here] [--force] [--restore BACKUP [--new-cluster]] [PACKAGE.deb]"
            [ -r "$2" ] || fail "cannot read $2"
            [ ! -e "$stage/$1" ] || fail "expected one ${1%.*}, found also $2"
            ln -s "$(realpath -- "$2")" "$stage/$1"
        }

        stage=$(mktemp -d)
        trap 'rm -rf "$stage"' EXIT
        trap 'exit 130' HUP INT TERM
        is_here=false
        is_forced=false
        founds=
        while [ $# -gt 0 ]; do
            case $1 in
            --here) is_here=true ;;
            --force) is_forced=true ;;
            --new-cluster) founds=--new-cluster ;;
            --restore) shift; stage_as backup.db "${1-}" ;;
            *'*'*) ;; # A pattern that matches no file: the host may have the package.
            *) stage_as package.deb "$1" ;;
            esac
            shift
        done
        [ -z "$founds" ] || [ -e "$stage/backup.db" ] || fail "--new-cluster needs --restore BACKUP"
        folder=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
        add="add a host with: $name init DIRECTORY --hosts NAME"
        $is_here || [ "${folder##*/}" = "$host" ] || fail "this script is for $host, but lies in $folder; $add"
        [ ! -e "$folder/wg0.conf" ] || grep -qxF "  name: \"$host\"" "$folder/config.yaml" ||
            fail "wg0.conf is for $host, but config.yaml has another node.name; $add"
        ports=$(grep -is '^# *Ports *=' "$folder/wg0.conf" | sed 's/^# //; s/ *#.*//' | tr '\n' ';')
        [ -z "$ports" ] || { echo "$ports" | grep -Eqx 'Ports = [0-9]+( *, *[0-9]+)* *;' &&
            [ "$(echo "$ports" | grep -Eo '[0-9]+' | sort -n | tail -n 1)" -le 65535 ]; } ||
            fail "wg0.conf: expected one line such as '# Ports = 7946, 7947, 8080', with commas between the ports"
        mkdir "$stage/files"
        for file in "$folder"/*; do
            case ${file##*/} in
            first.db | founder.db) stage_as "files/${file##*/}" "$file" ;;
            install | start | wg0.conf.new | node.log | node.pid | *.deb | *.db | *.db[-.]*) ;;
            *) [ -d "$file" ] || stage_as "files/${file##*/}" "$file" ;;
            esac
        done

        if ! $is_here; then
            address=
            [ -z "$hub" ] || address=$(sed -n 's|^Address = \([0-9.]*\)/.*|\1|p' "$folder/wg0.conf")
            # A new site is not in the tunnel yet.
            reach || { [ -n "$address" ] && address= && reach; } || {
                cat "$stage/.errors" >&2
                echo "$host: ssh does not reach it" >&2
                exit \#(Self.unreachedStatus)
            }
            rm "$stage/.errors"
            # A site's link may be slow or metered.
            if [ -e "$stage/package.deb" ]; then
                state=$(echo "$found" | tail -n 1)
                if echo "$found" | grep -qxF "$(sha256sum <"$stage/package.deb") $state"; then rm "$stage/package.deb"; fi
            fi
            stage_as files/install "$0"
            [ -z "$founds" ] || touch "$stage/new-cluster"
            ! $is_forced || touch "$stage/force"
            # The output waits in a file, so that a broken connection cannot end the work halfway.
            status=0
            # shellcheck disable=SC2016
            tar -chf - -C "$stage" . | remote 'set -e; copy=$(mktemp -d -p /var/tmp); trap "rm -rf $copy" EXIT
                cd "$copy"; tar -xof -; set -- sh files/install --here
                [ ! -e backup.db ] || set -- "$@" --restore backup.db
                [ ! -e new-cluster ] || set -- "$@" --new-cluster
                [ ! -e force ] || set -- "$@" --force
                [ ! -e package.deb ] || set -- "$@" package.deb
                [ "$(id -u)" = 0 ] || set -- sudo -n "$@"
                status=0; "$@" </dev/null >output 2>errors || status=1
                cat output; cat errors >&2; exit $status' || status=$?
            [ $status != 255 ] || fail "the connection broke, and the host has not come back"
            [ $status = 0 ] || exit 1
            forget_founder
            exit
        fi

        [ "$(id -u)" = 0 ] || fail "--here needs root"
        exec 9>/run/$name-install.lock
        flock -w 600 9 || fail "another install still runs"
        cd "$stage/files"
        must_restart=false
        must_reload=false
        awaited=
        [ ! -s $pending ] || read -r must_restart awaited <$pending
        owes_restart=$must_restart
        for file in *; do
            target=$etc/$file
            case $file in
            first.db | founder.db) continue ;;
            wg0.conf) target=$tunnel ;;
            *.yaml) grep -q '[^[:space:]]' "./$file" || fail "$file is empty" ;;
            esac
            [ ! -e "$data/$file" ] || fail "$data/$file would clash with the new file: move it away"
            [ ! -e "$target" ] || cmp -s "./$file" "$target" || is_recorded "$target" || is_shipped "$target" ||
                fail "$target exists, and is not from this folder: copy it into the folder, or remove it"
            case $file in wg0.conf | tunnel) continue ;; esac
            if cmp -s "./$file" "$target" && is_recorded "$target"; then continue; fi
            case $file in node.pem | node.key | ca.pem) must_reload=true ;; *) must_restart=true ;; esac
        done
        if [ -z "$hub" ] && [ -e wg0.conf ] && [ -e $tunnel ]; then
            grep -qF "$(grep -o '^PrivateKey = [^ ]*' wg0.conf)" $tunnel || fail "wg0.conf has another key than the hub, \
        which would cut off all sites. Use the newest copy of the directory. If this is it, remove $tunnel on the hub"
        fi
        if [ -n "$founds" ] && has_first; then
            fail "--new-cluster founds another cluster than first.db: remove that file from the folders of all hosts"
        fi
        if [ -e ../backup.db ] && [ -e "$record" ] && has_database $data; then
            is_recorded ../backup.db || fail "only a new node takes --restore: see docs/backup.md#restoring-a-node"
            echo "$host: has restored this backup before, and keeps its database."
            rm ../backup.db
        fi
        PATH=/usr/bin:$PATH:/usr/sbin
        # A restore sets the host's database aside.
        if ! $is_forced && [ ! -e "$record" ] && [ ! -e ../backup.db ] && has_database $data; then refuse_own_data; fi
        is_up() { [ -e "$record" ] && (cd / && $name probe "$@" >/dev/null 2>&1); }
        # Sites may be away for days, and a hub that restarts is not synced without them.
        if [ ! -e wg0.conf ] && is_up --synced; then awaited=synced; elif is_up; then awaited=${awaited:-ready}; fi
        if [ -e ../package.deb ]; then
            [ -z "$awaited" ] || note_pending "$owes_restart"
            # The package then checks this configuration, and leaves the restart to us, who bring the files first.
            export AUTO_CLUSTER_SYNC_NEXT_CONFIG="$stage/files/config.yaml"
            install_packages "$stage/package.deb"
            (umask 022 && echo "$(sha256sum <../package.deb) $(sh -c "$version")" >$receipt)
        fi
        [ -x /usr/bin/$name ] || fail "the package is not installed: name its file, ${name}_VERSION_ARCH.deb"
        $name check-config config.yaml
        [ ! -e /run/$name/outdated ] || must_restart=true
        if [ -e wg0.conf ] && ! { command -v wg-quick && command -v ip; } >/dev/null; then
            install_packages --no-install-recommends wireguard-tools iproute2
        fi

        # A tunnel without its filter goes down, and it may be the only way to this host.
        if grep -qs '^# Ports = ' wg0.conf; then
            command -v nft >/dev/null || install_packages --no-install-recommends nftables || true
            sh ./tunnel check || fail "the tunnel stays as it is: mend nftables, or remove the line '# Ports' from wg0.conf"
        fi

        note_pending "$must_restart"
        if $must_reload; then touch $reload; fi
        [ ! -e "$record" ] || rm -f founder.db
        if [ -e ../backup.db ]; then
            if has_first; then $name init . --check-backup ../backup.db; fi
            install -d -m 700 -o $name -g $name $data
            rm -f $data/restored.db
            $name restore ../backup.db $data/restored.db $founds >/dev/null || [ $? = 3 ]
            systemctl stop $name
            # The package has started a standalone node, which may have data.
            set_database_aside
            mv $data/restored.db $data/todos.db
            echo "$(sha256sum <../backup.db) backup.db" >>"$record"
            echo "$host: restored the backup${founds:+ as a new cluster}. The former database is in $former."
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
        rm -f first.db founder.db
        forget_founder

        former_sum=
        sums=$(grep -s ' backup.db$' "$record" || true; for file in *; do echo "$(sha256sum <"$file") $file"; done)
        [ ! -e wg0.conf ] || mv wg0.conf ..
        install -m 640 -g $name -- * $etc/
        # This one stays if the new one fails.
        if [ -e ../wg0.conf ] && [ -e $tunnel ]; then former_sum="$(sha256sum <$tunnel) wg0.conf"; fi
        printf '%s\n' "$sums" ${former_sum:+"$former_sum"} >"$record"
        cd /
        fault=
        if [ -e "$stage/wg0.conf" ]; then
            # On a hub, the unit follows any other change, and keeps the connections.
            action=start
            [ "$(hooks $tunnel)" = "$(hooks "$stage/wg0.conf")" ] || action=restart
            tries=0
            if [ -e $tunnel ] && ! cmp -s "$stage/wg0.conf" $tunnel; then
                cp $tunnel "$stage/former.conf"
                # A site has to show now that the file works at its next boot.
                [ -z "$hub" ] || action=restart
                if reaches_hub; then tries=18; elif [ -n "$hub" ]; then
                    echo "$host: the hub's port \#(Placement.publishPort) does not answer, so a wrong wg0.conf cannot be rolled back" >&2
                fi
            fi
            cat >/etc/systemd/system/$unit <<'END'
        \#(TunnelScript.unit)
        END
            install -d -m 755 ${drop_in%/*}
            install -m 644 $etc/tunnel ${drop_in%/*}/
            cat >$drop_in <<'END'
        \#(TunnelScript.dropIn)
        END
            chmod 644 /etc/systemd/system/$unit $drop_in
            systemctl --quiet enable wg-quick@wg0 $unit
            if ! { start_tunnel "$stage/wg0.conf" $action && await_hub $tries; }; then
                fault="the tunnel did not start"
                # Otherwise only a visit could mend it.
                if [ -e "$stage/former.conf" ] && start_tunnel "$stage/former.conf" restart; then
                    fault="the tunnel does not work with the new wg0.conf, so it has the former again"
                fi
            elif ! sh $etc/tunnel admit; then
                fault="the tunnel runs, but the firewall does not take its rules"
            fi
        fi
        action=start
        if $must_restart; then action=restart; fi
        run_unit $action $name || fail "the node did not start"
        $must_restart || [ ! -e $reload ] || run_unit reload $name || fail "the node has not taken its new certificate"
        rm -f $reload
        note_pending false
        [ -z "$fault" ] || fail "$fault"
        # The next host may stop only after this one is back.
        case $awaited in
        synced) $name probe --synced --wait 5m >/dev/null || fail "the node is not synced again" ;;
        ready) $name probe --wait 5m >/dev/null || fail "the node is not ready again" ;;
        esac
        rm $pending
        echo "$host: the node runs. '$name status' there tells what it waits for."

        """#
    }
}

extension InstallScript {
    /// The script of a folder that this or an earlier release has written. It keeps the host, the cluster and the id.
    init(renewing folder: HostFolder, host: String, hub: String?) throws {
        let texts: [String] = try [Self.fileName, StartScript.fileName].filter(folder.has).map {
            try folder.read($0).text
        }
        func word(after start: String) -> String? {
            let rests: [String] = texts.flatMap { $0.components(separatedBy: start).dropFirst() }
            return rests.first.map { rest in String(rest.prefix { !"'\"\n".contains($0) }) }
        }
        self.init(
            host: word(after: "\nhost='") ?? host, cluster: word(after: "grep -qxF '  name: \"") ?? "cluster",
            id: word(after: "\nrecord=$etc/.installed-") ?? Self.newID(), hub: hub)
    }

    static func newID() -> String { String(HostFolder.newToken().prefix(16)) }
}
