package import ACSRuntime
internal import CACSSQLite

extension Allocator {
    /// Returns the free pages in the heaps of all threads to the system.
    package static func releaseFreeMemory() { acs_trim_heap() }
}
