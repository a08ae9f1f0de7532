// Each of BoringSSL's 280 files reads these headers, which takes half of its time. As a module, they are read once.
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
