internal import CACSSockets

/// The number of a file, which stays when the file is renamed.
package enum FileNumber {
    /// The device and the number on it; `nil` if there is no such file. Costs a later write nothing, unlike stat(2).
    package static func find(_ path: String) -> (device: UInt64, number: UInt64)? {
        var (device, number): (UInt64, UInt64) = (0, 0)
        return path.withCString { cs_file_identity($0, &device, &number) } == 0 ? (device, number) : nil
    }
}
