/// The part of `TunnelScript` that lets the cluster through the host's own firewall.
///
/// A packet has to pass every table, so ours cannot admit it alone. It marks the packets that the cluster needs, and each
/// other table gets one rule that accepts this mark. That rule admits nothing without our table, even if somebody saves it.
enum FirewallFunctions {
    /// `admit` and `withdraw` can be repeated. They change only the running firewall, and none of its files.
    static let text: String = #"""
        # Prints "iptables-legacy" and "ip6tables-legacy", where these have rules that nft does not see.
        legacy_tools() {
            for family in ip ip6; do
                ! grep -qsx filter /proc/net/${family}_tables_names || command -v ${family}tables-legacy || true
            done
        }
        ruleset() { nft --stateless --terse list ruleset 2>/dev/null; }

        # Prints the hook, the tool, the table and the name of each chain that may drop the cluster's packets.
        foreign_chains() {
            ruleset | awk -v own=$table '
                $1 == "table" { family = $2; table = $3; chains = ""; matters = 0 }
                $1 == "chain" { chain = $2 }
                /type filter hook (input|forward) / { chains = chains $4 " " family " " table " " chain "\n" }
                tolower($0) ~ /drop|reject/ || index($0, own) { matters = 1 }
                /^}/ && matters && family ~ /^(ip|ip6|inet)$/ && table != own && table !~ /^firewalld/ { printf "%s", chains }
                ' | while read -r hook family name chain; do
                # iptables refuses or misreads a table of its own that nft has written to.
                case $chain in INPUT | FORWARD)
                    ! "${family}tables-nft" -t "$name" -S "$chain" >/dev/null 2>&1 || family=${family}tables-nft ;;
                esac
                echo "$hook $family $name $chain"
            done
            for tool in $(legacy_tools); do printf '%s\n' "input $tool filter INPUT" "forward $tool filter FORWARD"; done
        }

        # set_rule true|false TOOL TABLE CHAIN, where the tool is an iptables or a family of nft.
        set_rule() {
            case $2 in
            *tables-*)
                rule="-m mark --mark $mark -m comment --comment $table -j ACCEPT"
                # shellcheck disable=SC2086
                if $1; then
                    $2 -w -t "$3" -C "$4" $rule 2>/dev/null || $2 -w -t "$3" -I "$4" $rule
                else
                    while $2 -w -t "$3" -D "$4" $rule 2>/dev/null; do :; done
                fi ;;
            *)
                handles=$(nft --handle list chain "$2" "$3" "$4" | sed -n "s/.* comment \"$table\" # handle //p")
                if $1; then
                    [ -n "$handles" ] || nft "insert rule $2 $3 $4 meta mark $mark accept comment \"$table\""
                else
                    for handle in $handles; do nft delete rule "$2" "$3" "$4" handle "$handle" || return; done
                fi ;;
            esac
        }

        # firewalld locks its table, and has no rule for a mark. This priority tells our rules from the owner's.
        rich='rule priority="-7946"'
        rich_rules() {
            ! takes_calls || echo "$rich port port=\"$(setting ListenPort)\" protocol=\"udp\" accept"
            ! is_hub || return 0
            network=$(network)
            allow() {
                echo "$rich family=\"ipv4\" source address=\"$1\" destination address=\"$network.0/24\"" \
                    "port port=\"$2\" protocol=\"$3\" accept"
            }
            for port in $(setting '# Ports' | tr , ' '); do
                for protocol in tcp udp; do allow "$network.0/24" "$port" $protocol; done
            done
            for port in $(ssh_ports); do allow "$network.1" "$port" tcp; done
        }
        # set_firewalld true|false
        set_firewalld() {
            ruleset | grep -q '^table inet firewalld ' || return 0
            zones=$(firewall-cmd --list-all-zones) || return
            present=$(echo "$zones" | awk -v rich="$rich" '/^[^ \t]/ { zone = $1 } index($0, rich) { $1 = $1; print zone, $0 }')
            needed=$(! $1 || for zone in $({ firewall-cmd --get-default-zone; echo "$zones" | grep 'active)$'; } |
                cut -d ' ' -f 1 | sort -u); do rich_rules | sed "s|^|$zone |"; done)
            {
                echo "$present" | grep -vxF -e "$needed" | sed -n 's/^./remove &/p'
                echo "$needed" | grep -vxF -e "$present" | sed -n 's/^./add &/p'
            } | while read -r verb zone rule; do
                firewall-cmd --zone="$zone" "--$verb-rich-rule=$rule" >/dev/null || exit
            done || return
            # Rich rules do not forward. Our filter still holds in this zone. A zone that the owner has chosen stays.
            is_hub && ! firewall-cmd --permanent --get-zone-of-interface=wg0 >/dev/null 2>&1 || return 0
            case $1,$(firewall-cmd --get-zone-of-interface=wg0 2>/dev/null) in
            true,trusted) ;;
            true,*) firewall-cmd --zone=trusted --change-interface=wg0 >/dev/null ;;
            false,trusted) firewall-cmd --zone=trusted --remove-interface=wg0 >/dev/null ;;
            esac
        }

        # set_firewall true|false
        set_firewall() {
            refusing=$(
                foreign_chains | while read -r hook tool name chain; do
                    is_needed=$1
                    [ "$hook" = input ] || is_hub || is_needed=false
                    set_rule "$is_needed" "$tool" "$name" "$chain" </dev/null || echo "the chain $tool $name $chain"
                done
                set_firewalld "$1" || echo firewalld
            )
            [ -z "$refusing" ] && return
            echo "tunnel: cannot change $(echo "$refusing" | paste -sd ,), so this firewall may keep the cluster out" >&2
            false
        }
        admit() { if has_ports; then set_firewall true; else withdraw; fi; }
        withdraw() { set_firewall false; }
        """#
}
