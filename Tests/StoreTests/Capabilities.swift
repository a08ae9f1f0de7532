import ACSRuntime
import Glibc

private struct CapabilitiesStay: Error {}

/// Runs `body` on a thread that has no capabilities, so that the modes of files bind it even if it is root.
func withoutCapabilities<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async throws -> Value {
    typealias Capset = @convention(c) (UnsafePointer<UInt32>, UnsafePointer<UInt32>) -> Int32

    return try await Blocking.run {
        // No header of the C library declares capset(2). Its arguments: version 3 and this thread; three empty sets.
        guard let symbol = dlsym(nil, "capset"),
            unsafeBitCast(symbol, to: Capset.self)([0x2008_0522, 0], [0, 0, 0, 0, 0, 0]) == 0
        else { throw CapabilitiesStay() }
        return body()
    }
}
