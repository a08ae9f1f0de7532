internal import CACSSockets

/// Settings of malloc. They hold for a whole process, so only a program makes them.
package enum Allocator {
    /// Makes freed buffers of 1 MiB and more go back to the system. By default glibc raises that threshold to the largest
    /// buffer that was freed, and the heap of each thread then keeps up to twice as much.
    package static func releaseLargeBuffers() { cs_set_heap_thresholds(1 << 20, 2 << 20) }
}
