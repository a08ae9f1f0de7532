/// The script that runs a folder's node without systemd.
struct StartScript {
    static let fileName: String = "start"

    let cluster: String

    /// Shell functions for both scripts, to be called in the folder. They take the directory of the node's database.
    static func firstDatabaseFunctions(cluster: String) -> String {
        #"""
        # A node without a database starts from first.db. A cluster with another name may have another history.
        has_first() { [ -e first.db ] && sed -n '/^cluster:/,$p' config.yaml | grep -qxF '  name: "\#(cluster)"'; }
        has_database() { [ -e "$1/todos.db" ] || [ -e "$1/todos.db-wal" ] || [ -e "$1/todos.db-acs-recovery" ]; }
        draft_first() {
            rm -f "$1"/draft.db*
            # With founder.db the node serves before it has met a member, so that file is for one start only.
            if [ -e founder.db ]; then cp founder.db "$1/draft.db"; else cp first.db "$1/draft.db"; fi
            chmod 600 "$1/draft.db"
            auto-cluster-sync adopt "$1/draft.db" >/dev/null
            rm -f "$1"/draft.db-*
        }
        """#
    }

    var text: String {
        """
        #!/bin/sh
        # Starts the node without systemd. Its log is node.log, and this stops it: kill $(cat node.pid)
        set -eu
        \(Self.firstDatabaseFunctions(cluster: cluster))

        cd "$(dirname "$0")"
        umask 077
        auto-cluster-sync check-config config.yaml
        # The node inherits this lock, and holds it until it ends.
        exec 9>>node.pid
        flock -n 9 || { echo "The node runs already." >&2; exit 1; }
        if has_first && ! has_database .; then
            draft_first .
            mv draft.db todos.db
        fi
        rm -f founder.db
        setsid auto-cluster-sync -config config.yaml </dev/null >>node.log 2>&1 &
        echo $! >node.pid
        # Show why a node ends at once, such as a port in use.
        exec 9>&-
        if flock -w 1 node.pid true; then tail -n 3 node.log >&2; exit 1; fi

        """
    }
}
