// The headers that scripts/cc precompiles.
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include <CNIOBoringSSL_ssl.h>
#include PRIVATE_HEADER
