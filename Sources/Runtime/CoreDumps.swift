internal import CACSSockets
internal import Glibc

/// Core dumps: what the system keeps of a process that crashes.
package enum CoreDumps {
    /// Forbids core dumps from now on: a file with all memory would hold the keys too. Debuggers of the same user are
    /// kept out as well.
    package static func forbid() {
        var none = rlimit(rlim_cur: 0, rlim_max: 0)
        _ = setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &none)
        // This also keeps the system from passing a dump to a program, which the limit does not.
        _ = cs_hide_memory()
    }
}
