// Each of BoringSSL's 280 files reads these headers. As a module, they are read once.
// Add none of its own headers: a module loses their prefixes of symbols, and the system's libcrypto would be called.
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
