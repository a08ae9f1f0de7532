/// The script `install` of a cluster's directory, which runs that of each host.
///
/// It also completes the renewal of a WireGuard key, in three steps. Each waits until the hosts have the files of the last,
/// so a host that is off can always come back: the peers accept both keys, the host takes the next one, the peers drop the former.
enum RolloutScript {
    static let text: String = #"""
        #!/bin/sh
        # Runs the install of each host, one at a time: install [--force] [PACKAGE.deb]
        # It stops with status 1 at a host that fails. It ends with status 3 if it could not reach some: run it again later.
        set -eu
        fail() { echo "install: $1" >&2; exit 1; }
        force=
        for argument; do
            shift
            if [ "$argument" = --force ]; then force=--force; else set -- "$@" "$argument"; fi
        done
        [ $# -le 1 ] || fail "expected one package at most, found: $*"
        [ $# = 0 ] || [ -f "$1" ] || fail "$1 is no file; expected [--force] [PACKAGE.deb]"
        package=${1:+$(realpath -- "$1")}
        CDPATH='' cd -- "$(dirname -- "$0")"
        umask 077

        hub=$(grep -lsx '\#(Tunnel.hubLine)' -- */wg0.conf | head -n 1)
        hub=${hub%/*}
        # The others are reached through the hub.
        hosts=$hub
        for script in */install; do
            host=${script%/*}
            [ -f "$script" ] || fail "$PWD has no folder of a host"
            if [ -z "$hub" ] || grep -qxF "[Peer] # $host" "$hub/wg0.conf"; then
                hosts="$hosts $host"
            elif [ "$host" != "$hub" ]; then
                echo "$host: left out, since $hub/wg0.conf lacks it."
            fi
        done

        missed=
        run() {
            status=0
            sh "./$1/install" $force ${package:+"$package"} || status=$?
            missed=$(for other in $missed; do [ "$other" = "$1" ] || printf ' %s' "$other"; done)
            case $status in
            0) ;;
            \#(InstallScript.unreachedStatus)) missed="$missed $1" ;;
            *) fail "stopped at $1.${missed:+ Could not reach:$missed.} Mend the fault, and run this again." ;;
            esac
        }
        has() { case "$1 " in *" $2 "*) ;; *) false ;; esac }
        run_all() {
            since=$(date +%s)
            for host in $hosts; do
                has "$1" "$host" || continue
                run "$host"
                [ "$host" != "$hub" ] || since=$(date +%s)
            done
            [ -n "$hub" ] && ! has "$missed" "$hub" || return 0
            for host in $missed; do
                has "$1" "$host" || continue
                # The sites need a while to find a hub with a new tunnel or key.
                pause=$((since + 30 - $(date +%s)))
                echo "$host: trying once more."
                [ $pause -le 0 ] || [ $pause -gt 30 ] || sleep $pause
                run "$host"
            done
        }

        # Moves a key of one file to the place of the former: promote HOST OWNER FIELD
        promote() {
            awk -v owner="$2" -v field="$3" '
                $NF == owner && / # next # / { if (NR == FNR && index($0, field " = ")) key = $(NF - 4); next }
                NR == FNR { next }
                key && $1 == field && (field == "PrivateKey" || $NF == owner) { $3 = key }
                { print }' "./$1/wg0.conf" "./$1/wg0.conf" >"./$1/wg0.conf.new"
            mv "./$1/wg0.conf.new" "./$1/wg0.conf"
            changed="$changed $1"
        }
        has_next() { awk -v owner="$2" '$NF == owner && / # next # / { found = 1 } END { exit !found }' "./$1/wg0.conf"; }
        advance_keys() {
            for host in $hosts; do
                grep -qsF " # next # $host" -- */wg0.conf || continue
                holders=$(for other in $hosts; do if has_next "$other" "$host"; then echo "$other"; fi; done)
                absent=$(for other in $host $holders; do if has "$missed" "$other"; then echo "$other"; fi; done)
                if has_next "$host" "$host"; then
                    if [ -z "$absent" ]; then promote "$host" "$host" PrivateKey; else waiting="$waiting $host"; fi
                elif ! has "$missed" "$host"; then
                    for other in $holders; do promote "$other" "$host" PublicKey; done
                elif [ -n "$holders" ]; then
                    waiting="$waiting $host"
                fi
            done
        }

        changed=" $hosts"
        while [ -n "$changed" ]; do
            run_all "$changed"
            changed=
            waiting=
            advance_keys
        done
        [ -z "$waiting" ] || echo "The former keys still count for:$waiting" >&2
        [ -z "$missed" ] || { echo "Could not reach:$missed. Run this again later." >&2; exit 3; }
        echo "All hosts have their files${package:+ and the package}."

        """#
}
