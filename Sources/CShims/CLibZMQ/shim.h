#include <zmq.h>
#include "guard.h"
