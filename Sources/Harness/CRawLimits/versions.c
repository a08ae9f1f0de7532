#include "CRawLimits.h"
#include "weak_zmq.h"
#include <stdio.h>

const char *rl_zmq_version(void) {
    if (zmq_version == NULL) return NULL;
    static char text[32];
    int major, minor, patch;
    zmq_version(&major, &minor, &patch);
    snprintf(text, sizeof text, "%d.%d.%d", major, minor, patch);
    return text;
}
