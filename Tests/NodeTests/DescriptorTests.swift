import AutoClusterSyncNode
import Dispatch
import Glibc
import Testing

@Suite("A host program without free descriptors")
struct DescriptorTests {
    @Test("The program lives on while its threads are busy, and its node works afterwards")
    func exhausted() async {
        await #expect(processExitsWith: .success) {
            try await TestNodes().withItems { items, _ in
                try await items.put(Item(id: "before"))
                var limit = rlimit()
                let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
                try #require(getrlimit(resource, &limit) == 0)
                var none = rlimit(rlim_cur: 0, rlim_max: limit.rlim_max)
                try #require(setrlimit(resource, &none) == 0 && dup(STDERR_FILENO) == -1)
                occupyThreadPool()
                try #require(setrlimit(resource, &limit) == 0)
                try await items.put(Item(id: "after"))
                #expect(try await items.count() == 2)
            }
        }
    }
}

/// Keeps work waiting for three seconds. libdispatch inspects its threads once a second then.
private func occupyThreadPool() {
    let group = DispatchGroup()
    for _ in 0..<(2 * sysconf(Int32(_SC_NPROCESSORS_ONLN)) + 2) {
        DispatchQueue.global().async(group: group) { sleep(3) }
    }
    _ = group.wait(timeout: .now() + 3)
}
