#include <malloc.h>
#include <sqlite3.h>

/// SQLITE_TRANSIENT is a cast macro, which Swift does not import. SQLite then copies the bytes before the call returns.
static inline int acs_bind_text(sqlite3_stmt *statement, int index, const char *bytes, int length) {
    return sqlite3_bind_text(statement, index, bytes, length, SQLITE_TRANSIENT);
}

static inline int acs_bind_blob(sqlite3_stmt *statement, int index, const void *bytes, int count) {
    return sqlite3_bind_blob(statement, index, bytes, count, SQLITE_TRANSIENT);
}

/// Closing this connection will neither copy the WAL into the database nor remove it. (Swift cannot call the variadic C
/// function.)
static inline int acs_keep_wal_on_close(sqlite3 *connection) {
    return sqlite3_db_config(connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, (int *)0);
}

/// Writes of this connection will not run the triggers in the file. Variadic in C.
static inline int acs_disable_triggers(sqlite3 *connection) {
    return sqlite3_db_config(connection, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, (int *)0);
}

/// Switches off memory statistics, for which SQLite counts the bytes of every allocation under one lock. Works only
/// before the first connection. Variadic in C.
static inline int acs_skip_memory_statistics(void) { return sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

/// Sets the directory of temporary files for the whole process, while no connection is open. Variadic in C.
static inline void acs_set_temporary_directory(const char *path) {
    sqlite3_free(sqlite3_temp_directory);
    sqlite3_temp_directory = sqlite3_mprintf("%s", path);
}

/// The least size of the write-ahead log, by the header of its shared memory (https://sqlite.org/walformat.html, §2.1).
/// Call this within a write transaction, which keeps the header from changing. 0: the log has no frames.
static inline sqlite3_int64 acs_least_wal_bytes(sqlite3 *connection) {
    sqlite3_file *file = 0;
    void volatile *header = 0;
    if (sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file) != SQLITE_OK) return 0;
    if (file->pMethods->xShmMap(file, 0, 32768, 0, &header) != SQLITE_OK || !header) return 0;
    sqlite3_int64 page_bytes = ((volatile unsigned short *)header)[7], frames = ((volatile unsigned *)header)[4];
    return frames == 0 ? 0 : 32 + frames * (24 + (page_bytes == 1 ? 65536 : page_bytes));
}

/// The usual methods follow those of the file: see `acs_share_exclusive_lock`.
static inline int acs_lock_shared(sqlite3_file *file, int level) {
    return file->pMethods[1].xLock(file, SQLITE_LOCK_SHARED);
}

static inline int acs_map_nothing(sqlite3_file *file, int region, int bytes, int extends, void volatile **memory) {
    return SQLITE_IOERR_SHMMAP;
}

/// Makes a new connection of the system's VFS take a shared lock in place of any other, and keeps it from the file `-shm`.
/// The VFS `unix-none` would do without locks, but its close would end the locks of the process's other connections.
static inline void acs_share_exclusive_lock(sqlite3 *connection) {
    static sqlite3_io_methods methods[2];
    sqlite3_file *file = 0;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    sqlite3_mutex *mutex = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_VFS3);
    sqlite3_mutex_enter(mutex);
    if (!methods[0].xLock) {
        methods[0] = methods[1] = *file->pMethods;
        methods[0].xLock = acs_lock_shared;
        methods[0].xShmMap = acs_map_nothing;
    }
    sqlite3_mutex_leave(mutex);
    file->pMethods = methods;
}

/// Returns the freed pages of a large cache to the system. Swift's Glibc module lacks this function.
static inline void acs_trim_heap(void) { malloc_trim(0); }

/// Makes a misspelt "name" an error. SQLite would take it for a text. Variadic in C.
static inline int acs_refuse_double_quoted_strings(sqlite3 *connection) {
    return sqlite3_db_config(connection, SQLITE_DBCONFIG_DQS_DML, 0, (int *)0);
}
