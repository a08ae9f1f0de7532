/// The script that does for a tunnel what WireGuard lacks. It reads the comments that `Tunnel` writes.
///
/// Hooks cannot do this: Ubuntu's AppArmor profiles let wg-quick run almost nothing, and let it and wg read files only in
/// `/etc/wireguard`.
enum TunnelScript {
    static let fileName: String = "tunnel"
    static let unitName: String = "auto-cluster-sync-tunnel.service"
    /// Where `dropIn` belongs.
    static let dropInFolder: String = "/etc/systemd/system/wg-quick@wg0.service.d"

    /// The tunnel does not come up without its filter, at a boot or by hand. The script is a copy beside the drop-in, since
    /// the `install` of another release may put a script with other steps into the node's folder.
    static let dropIn: String = """
        [Service]
        ExecStartPre=/bin/sh \(dropInFolder)/\(fileName) filter
        ExecStopPost=-/bin/sh \(dropInFolder)/\(fileName) withdraw
        """

    static let unit: String = """
        [Unit]
        Description=Keeps the WireGuard tunnel of auto-cluster-sync working
        Documentation=file:/usr/share/doc/auto-cluster-sync/docs/transports.md
        # Each restart also tries again to start a tunnel that has failed.
        Wants=wg-quick@wg0.service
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
        # each boot, and after a change of wg0.conf. The units of "install" run its single steps instead.
        set -eu
        PATH=$PATH:/usr/sbin:/sbin
        conf=/etc/wireguard/wg0.conf
        # Each name in nftables has a "_". A plain word may become a keyword, as "tunnel" has in nftables 1.1.6.
        table=auto_cluster_sync
        # Of the packets that the cluster needs. Kubernetes and Tailscale use higher bits.
        mark=0xac

        fail() { echo "tunnel: $1" >&2; exit 1; }
        setting() { sed -n "s/^$1 = \([^#]*[^# ]\).*/\1/p" "${2-$conf}"; }
        # Prints a column of "wg show" for one peer.
        peer() { wg show wg0 "$1" | awk -v key="$2" '$1 == key { print $2 }'; }

        network() { setting Address | cut -d . -f 1-3; }
        is_hub() { [ "$(setting '# Role')" = hub ]; }
        has_ports() { grep -qi '^# *Ports *=' "$conf"; }
        # A site that is alone only dials out.
        takes_calls() { is_hub || [ "$(grep -c '^AllowedIPs' "$conf")" -gt 1 ]; }
        ssh_ports() {
            cat /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf 2>/dev/null |
                awk 'tolower($1) == "port" && !seen[$2 + 0]++ { print $2 + 0; found = 1 } END { if (!found) print 22 }'
        }

        forward() { ! is_hub || echo 1 >/proc/sys/net/ipv4/conf/wg0/forwarding; }

        # The hub reaches all of a site. A site reaches only the listed ports, and no network behind a host.
        # The node takes tokens without TLS from the tunnel's addresses, so no other interface may bring these.
        rules() {
            for family in ip ip6; do echo "table $family $table; delete table $family $table"; done
            has_ports || return 0
            network=$(network)
            listed="meta l4proto { 6, 17 } th dport { $(setting '# Ports') }"
            needed="meta mark set $mark accept"
            outer="udp dport $(setting ListenPort | grep . || echo 0) $needed"
            takes_calls || outer="ct state established $outer"
            # The marks come before the chains of any firewall.
            echo "table ip $table {
                chain from_wg0 {
                    ct state established,related accept
                    ip saddr $network.1 accept
                    ip daddr != $network.0/24 drop
                    meta l4proto icmp accept
                    $listed accept
                    drop
                }
                chain mark_needed {
                    ip daddr != $network.0/24 return
                    ct state established,related $needed
                    $listed $needed
                    ip saddr $network.1 tcp dport { $(ssh_ports | paste -sd ,) } $needed
                }
                chain on_input {
                    type filter hook input priority -500
                    iifname != { \"wg0\", \"lo\" } ip saddr $network.0/24 drop
                    iifname \"wg0\" jump mark_needed
                    iifname \"wg0\" jump from_wg0
                    $outer
                }
                chain on_forward {
                    type filter hook forward priority -500
                    iifname \"wg0\" oifname \"wg0\" jump mark_needed
                    iifname \"wg0\" jump from_wg0
                }
            }
            table ip6 $table { chain on_input { type filter hook input priority -500; $outer; }; }"
        }

        load_rules() {
            if rules | nft "$@" -f -; then return 0; fi
            cause="nft refuses it"
            command -v nft >/dev/null || cause="nft is missing: install nftables"
            echo "tunnel: the filter does not load, since $cause" >&2
            return 1
        }

        # Tries the filter of this folder, and changes nothing.
        check() {
            conf=$(dirname -- "$0")/wg0.conf
            ! has_ports || load_rules --check
        }

        # nft changes all or nothing, so a former filter outlasts a failure. Without any, no packet may pass.
        filter() {
            if ! has_ports; then
                load_rules 2>/dev/null || true
            elif ! load_rules; then
                nft list table ip $table >/dev/null 2>&1 || ip link set wg0 down 2>/dev/null || true
                return 1
            fi
            ip link set wg0 up 2>/dev/null || true
        }

        \#(FirewallFunctions.text)

        # Follows wg0.conf, and keeps the connections of the peers that stay.
        apply() {
            filter || return
            wanted=$(wg-quick strip wg0) || return
            printf '%s\n' "$wanted" | wg syncconf wg0 /dev/stdin || return
            [ -z "$(setting MTU)" ] || ip link set wg0 mtu "$(setting MTU)"
            forward
        }

        # Prints the address of a name that follows the present one, or else its first: next_endpoint NAME:PORT PRESENT
        next_endpoint() {
            found=$(timeout 15 getent ahosts "$(echo "${1%:*}" | tr -d '[]')" |
                awk -v port="${1##*:}" '$2 == "STREAM" { print ($1 ~ /:/ ? "[" $1 "]" : $1) ":" port }')
            # Name servers shuffle their answers, and wg spells the zone of an IPv6 address in another way.
            echo "$found" | sort -u | awk -v present="$2" -v chosen="$(echo "$found" | head -n 1)" '
                function bare(address) { sub(/%.*]/, "]", address); return address }
                { all[NR] = $0 }
                END { for (n = 1; n <= NR; n++) if (bare(all[n]) == bare(present)) chosen = all[n % NR + 1]; print chosen }'
        }

        # WireGuard resolves a name only once, and takes only its first address. This tries the next address of each peer
        # that has none yet, or with "all" of each that has not answered.
        dial() {
            awk '$1 == "PublicKey" { key = $3 } /^# Endpoint = / { print key, $4 }' $conf | {
                while read -r key name; do
                    [ "$(peer transfer "$key")" = 0 ] || continue
                    present=$(peer endpoints "$key")
                    [ "${1-}" = all ] || [ "$present" = "(none)" ] || continue
                    {
                        next=$(next_endpoint "$name" "$present")
                        # The peer may have answered meanwhile.
                        [ -z "$next" ] || [ "$(peer transfer "$key")" != 0 ] || wg set wg0 peer "$key" endpoint "$next"
                    } 2>/dev/null &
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
            dial
            # One loop is enough. That of a former tunnel ends within a round.
            exec 9<${conf%/*}
            flock -w 30 9 || exit 0
            round=0
            before=
            seen=
            while received=$(wg show wg0 transfer); do
                if [ $((round % 8)) = 0 ]; then
                    received=$(echo "$received" | awk '$2 > 0 { print $1, $2 }')
                    for key in $(echo "$received" | grep -xF -e "$before" | cut -d ' ' -f 1); do forget "$key"; done
                    before=$received
                fi
                # A firewall that starts or reloads may remove our rules, and other programs may reset the forwarding.
                firewall=$({ ruleset; for tool in $(legacy_tools); do $tool -w -S; done; } | cksum)
                if [ "$firewall" != "$seen" ] && filter && admit; then seen=$firewall; fi
                forward
                follow_keys
                # WireGuard repeats a handshake every 5 s, so each address gets two at least.
                if [ $((round % 3)) = 2 ]; then dial all; else dial; fi
                round=$((round + 1))
                sleep 5
            done
            withdraw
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
            if [ -z "$running" ]; then
                filter
                wg-quick up wg0
            fi
            apply
            status=0
            admit || status=1
            setsid sh -- "$0" keep </dev/null >/dev/null 2>&1 &
            exit $status
        }

        case ${1-} in
        '') start ;;
        check | filter | apply | admit | keep | withdraw) "$1" ;;
        *) fail "expected no argument" ;;
        esac

        """#
}
