internal import CACSSockets

/// The size of a file.
package enum FileSize {
    /// In bytes; 0 if there is no such file. Costs a later write nothing, unlike stat(2).
    package static func find(_ path: String) -> Int64 { path.withCString { cs_file_size($0) } }
}
