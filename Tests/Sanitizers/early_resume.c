// Tells ThreadSanitizer that the resume of a continuation happens before the rest of its task. `scripts/build-sanitized`
// links this file with --wrap=swift_task_dealloc.
//
// Swift 6.3 announces a release on the task at each resume, and the matching acquire when an executor runs the task again.
// If another thread resumes before the task has suspended, the task just goes on, and the acquire is missing. All that the
// thread has handed over then looks like a race, in any function, so no suppression could be narrow. Each `await` ends by
// freeing the frame of its callee, so this adds the acquire there. It orders nothing but the task's own resumes.

#include <sanitizer/tsan_interface.h>

__attribute__((swiftcall)) void *swift_task_getCurrent(void);
__attribute__((swiftcall)) void __real_swift_task_dealloc(void *frame);

__attribute__((swiftcall)) void __wrap_swift_task_dealloc(void *frame) {
    void *task = swift_task_getCurrent();
    if (task != NULL) __tsan_acquire(task);
    __real_swift_task_dealloc(frame);
}
