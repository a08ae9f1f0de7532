#ifndef METER_H
#define METER_H

#include "CRawLimits.h"
#include <stdatomic.h>
#include <stdint.h>

/// The state that the sending and the receiving thread of one rl_flow share.
typedef struct meter {
    const rl_flow *flow;
    /// Received messages by receiver, written by the receiving thread.
    _Atomic uint64_t counts[RL_MAX_RECEIVERS];
    _Atomic uint64_t last_arrival_ns;
    /// Tells the receiving thread to end soon.
    _Atomic int is_over;
    /// The rest belongs to the sending thread.
    uint64_t start_ns;
    uint64_t handed;
    uint64_t forgiven;
} meter;

/// CLOCK_MONOTONIC in nanoseconds.
uint64_t rl_now(void);

/// Returns 0, or -EINVAL for an invalid flow.
int meter_check(const rl_flow *flow);

/// Starts the clock. The sender begins now.
void meter_start(meter *meter, const rl_flow *flow);

/// Whether there is still time to send.
int meter_goes_on(const meter *meter);

/// Waits until `more` messages may be handed over, in steps of some 100 microseconds.
void meter_wait(meter *meter, uint64_t more);

/// For the receiving thread: one receiver has received `more` messages.
void meter_count(meter *meter, unsigned receiver, uint64_t more);

/// Waits until all messages have arrived, or none has for 100 ms. Then ends the loop of the receiving thread and
/// computes the result.
void meter_finish(meter *meter, rl_flow_result *result);

#endif
