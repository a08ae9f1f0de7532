internal import ACSRuntime

extension ProcessFigures {
    /// Resident memory in units of 10^6 bytes.
    var residentMegabytes: Double { Double(residentBytes) / 1e6 }
    /// The maximum of resident memory since the start, or since `resetPeak`.
    var peakMegabytes: Double { Double(peakResidentBytes) / 1e6 }
}
