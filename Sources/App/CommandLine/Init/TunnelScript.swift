/// The script that does for a tunnel what WireGuard lacks. It reads the comments that `Tunnel` writes.
///
/// Hooks cannot do this: Ubuntu's AppArmor profiles let wg-quick run almost nothing, and let it and wg read files only in
/// `/etc/wireguard`.
enum TunnelScript {
    static let fileName: String = "tunnel"
    static let unitName: String = "auto-cluster-sync-tunnel.service"
    /// That of nftables.
    static let table: String = "auto_cluster_sync"

    static let unit: String = """
        [Unit]
        Description=Keeps the WireGuard tunnel of auto-cluster-sync working
        Documentation=file:/usr/share/doc/auto-cluster-sync/docs/transports.md
        After=wg-quick@wg0.service
        PartOf=wg-quick@wg0.service
        StartLimitIntervalSec=0

        [Service]
        ExecStartPre=/bin/sh \(PackagedService.folder)/\(fileName) apply
        ExecStart=/bin/sh \(PackagedService.folder)/\(fileName) keep
        Restart=always
        RestartSec=5

        [Install]
        WantedBy=wg-quick@wg0.service
        """

    static let text: String = #"""
        #!/bin/sh
        # Starts this folder's tunnel without systemd, and keeps it working until "wg-quick down wg0". Run it as root after
        # each boot, and after a change of wg0.conf. The unit of "install" runs its steps "apply" and "keep" instead.
        set -eu
        PATH=$PATH:/usr/sbin:/sbin
        conf=/etc/wireguard/wg0.conf
        table=\#(table)

        fail() { echo "tunnel: $1" >&2; exit 1; }
        setting() { sed -n "s/^$1 = \([^#]*[^# ]\).*/\1/p" "${2-$conf}"; }
        # Prints a column of "wg show" for one peer.
        peer() { wg show wg0 "$1" | awk -v key="$2" '$1 == key { print $2 }'; }

        forward() { [ "$(setting '# Role')" != hub ] || echo 1 >/proc/sys/net/ipv4/conf/wg0/forwarding; }

        # The hub reaches all of a site. A site reaches only the listed ports, and no network behind a host.
        filter() {
            ports=$(setting '# Ports')
            address=$(setting Address)
            {
                echo "table ip $table; delete table ip $table"
                [ -z "$ports" ] || echo "table ip $table {
                    chain tunnel {
                        ct state established,related accept
                        ip saddr ${address%.*}.1 accept
                        ip daddr != ${address%.*}.0/24 drop
                        meta l4proto icmp accept
                        meta l4proto { 6, 17 } th dport { $ports } accept
                        drop
                    }
                    chain input { type filter hook input priority filter; iifname wg0 jump tunnel; }
                    chain forward { type filter hook forward priority filter; iifname wg0 jump tunnel; }
                }"
            } | nft -f -
        }

        # Follows wg0.conf, and keeps the connections of the peers that stay.
        apply() {
            wanted=$(wg-quick strip wg0) || return
            printf '%s\n' "$wanted" | wg syncconf wg0 /dev/stdin || return
            [ -z "$(setting MTU)" ] || ip link set wg0 mtu "$(setting MTU)"
            filter || echo "tunnel: nft has failed, so the sites reach every port of this host" >&2
            forward
        }

        # WireGuard resolves a name only once. This asks again for each peer that has not answered: dial [all]
        dial() {
            awk '$1 == "PublicKey" { key = $3 } /^# Endpoint = / { print key, $4 }' $conf | {
                while read -r key name; do
                    [ "$(peer transfer "$key")" = 0 ] || continue
                    [ "${1-}" = all ] || [ "$(peer endpoints "$key")" = "(none)" ] || continue
                    WG_ENDPOINT_RESOLUTION_RETRIES=0 timeout 15 wg set wg0 peer "$key" endpoint "$name" 2>/dev/null &
                done
                wait
            }
        }

        # WireGuard drops each handshake that is older than the peer's last, as after a boot in 1970.
        # Only the removal of the peer makes it forget that time.
        forget() {
            section=$(wg showconf wg0 | awk -v RS= -v line="PublicKey = $1" 'index($0, line)')
            [ -n "$section" ] || return 0
            echo "$(awk -v key="$1" '$3 == key { print $NF; exit }' $conf) is silent, and has to shake hands again"
            wg set wg0 peer "$1" remove
            printf '%s\n' "$section" | wg addconf wg0 /dev/stdin || apply
            # The peer may have been locked out meanwhile.
            grep -qF "PublicKey = $1" $conf || wg set wg0 peer "$1" remove
        }

        # The first handshake with a peer's next key ends its former key.
        follow_keys() {
            sed -n 's/^PublicKey = \(.*\) # next # /\1 /p' $conf | while read -r key name; do
                former=$(awk -v name="$name" '$1 == "PublicKey" && NF == 5 && $5 == name { print $3 }' $conf)
                addresses=$(wg show wg0 allowed-ips | awk -v key="$former" '$1 == key' | cut -f 2 | tr ' ' ,)
                if [ -n "$addresses" ] && [ "$(peer transfer "$key")" -gt 0 ]; then
                    wg set wg0 peer "$key" allowed-ips "$addresses" peer "$former" remove
                    echo "$name uses its next key"
                fi
            done
        }

        # It counts rounds and bytes, since the clock may jump. A connected peer sends something at least every 35 s.
        keep() {
            set +e
            dial all
            # One loop is enough. That of a former tunnel ends within a round.
            exec 9<${conf%/*}
            flock -w 30 9 || exit 0
            round=0
            before=
            while received=$(wg show wg0 transfer); do
                if [ $((round % 8)) = 0 ]; then
                    received=$(echo "$received" | awk '$2 > 0 { print $1, $2 }')
                    for key in $(echo "$received" | grep -xF -e "$before" | cut -d ' ' -f 1); do forget "$key"; done
                    before=$received
                    # Other programs may have reset these.
                    forward
                    nft list table ip $table >/dev/null 2>&1 || filter 2>/dev/null
                fi
                follow_keys
                if [ $((round % 4)) = 0 ]; then dial all; else dial; fi
                round=$((round + 1))
                sleep 5
            done
        }

        start() {
            [ "$(id -u)" = 0 ] || fail "expected to run as root"
            command -v wg-quick >/dev/null || fail "wg-quick is missing: install wireguard-tools"
            own=$(dirname -- "$0")/wg0.conf
            key=$(setting PrivateKey "$own")
            [ ! -e $conf ] || [ "$(setting PrivateKey)" = "$key" ] ||
                fail "$conf exists, and has another key than this folder: remove it, unless it is another tunnel's"
            running=$(wg show wg0 public-key 2>/dev/null) || running=
            [ -z "$running" ] || [ "$running" = "$(echo "$key" | wg pubkey)" ] ||
                fail "wg0 runs with another key than this folder's: stop it, unless it is another tunnel"
            install -d -m 700 ${conf%/*}
            install -m 600 "$own" $conf.new
            mv $conf.new $conf
            [ -n "$running" ] || wg-quick up wg0
            apply
            setsid sh -- "$0" keep </dev/null >/dev/null 2>&1 &
        }

        case ${1-} in
        '') start ;;
        apply) apply ;;
        keep) keep ;;
        *) fail "expected no argument" ;;
        esac

        """#
}
