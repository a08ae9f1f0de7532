#include "meter.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static const char settings[] = "PRAGMA synchronous = FULL; PRAGMA cache_size = -8000; PRAGMA secure_delete = ON;"
                               "PRAGMA wal_autocheckpoint = 4000; PRAGMA journal_size_limit = 67108864";
static const char filler[] = "buy milk and call the plumber";

/// A fixed sequence of numbers that look random.
static uint64_t scrambled(uint64_t number) {
    number = (number + 1) * 0x9e3779b97f4a7c15u;
    return (number ^ number >> 32) * 0x9e3779b97f4a7c15u;
}

static int run(sqlite3_stmt *statement) {
    sqlite3_step(statement);
    return sqlite3_reset(statement);
}

static int insert(sqlite3_stmt *todo, sqlite3_stmt *stamps, uint64_t number) {
    uint64_t noise = scrambled(number);
    uint64_t milliseconds = 1750000000000u + number * 37;
    char key[33], date[32];
    snprintf(key, sizeof key, "%016llx%016llx", (unsigned long long)number, (unsigned long long)noise);
    time_t seconds = (time_t)(milliseconds / 1000);
    struct tm parts;
    size_t length = strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    snprintf(date + length, sizeof date - length, ".%03uZ", (unsigned)(milliseconds % 1000));
    sqlite3_bind_text(todo, 1, key, -1, SQLITE_TRANSIENT);
    sqlite3_bind_text(todo, 2, filler, 29, SQLITE_STATIC);
    sqlite3_bind_text(todo, 3, date, -1, SQLITE_TRANSIENT);
    int code = run(todo);
    if (code != SQLITE_OK) return code;
    sqlite3_bind_int64(stamps, 1, (sqlite3_int64)(milliseconds << 16));
    sqlite3_bind_int64(stamps, 2, (sqlite3_int64)noise);
    return run(stamps);
}

enum { BEGIN_WRITE, BEGIN_READ, COMMIT, INSERT_TODO, INSERT_STAMPS, SELECT_TODO, STATEMENT_COUNT };

struct rl_database {
    sqlite3 *connection;
    sqlite3_stmt *statements[STATEMENT_COUNT];
    uint64_t row_count;
};

int rl_open(const char *path, rl_database **opened) {
    const char *texts[STATEMENT_COUNT] = {
        "BEGIN IMMEDIATE",
        "BEGIN",
        "COMMIT",
        "INSERT INTO todos (extern_id, todo, completed, created_at) VALUES (?1, ?2, 0, ?3)",
        "INSERT INTO stamps (id, presence_time, presence_origin, checksum) VALUES (last_insert_rowid(), ?1, ?2, ?2)",
        "SELECT id, extern_id, todo, completed, created_at FROM todos WHERE id = ?1"};
    rl_database *database = calloc(1, sizeof *database);
    if (!database) return SQLITE_NOMEM;
    int code = sqlite3_open_v2(path, &database->connection, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    if (code == SQLITE_OK) code = sqlite3_db_config(database->connection, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, (int *)NULL);
    if (code == SQLITE_OK) code = sqlite3_exec(database->connection, settings, NULL, NULL, NULL);
    for (int index = 0; index < STATEMENT_COUNT && code == SQLITE_OK; index++) {
        code = sqlite3_prepare_v2(database->connection, texts[index], -1, &database->statements[index], NULL);
    }
    if (code == SQLITE_OK) *opened = database;
    else rl_close(database);
    return code;
}

void rl_close(rl_database *database) {
    for (int index = 0; index < STATEMENT_COUNT; index++) sqlite3_finalize(database->statements[index]);
    sqlite3_close(database->connection);
    free(database);
}

static int commit(rl_database *database, const rl_inserts *inserts) {
    sqlite3_stmt **statements = database->statements;
    int code = run(statements[BEGIN_WRITE]);
    for (uint32_t row = 0; row < inserts->rows_per_commit && code == SQLITE_OK; row++) {
        code = insert(statements[INSERT_TODO], statements[INSERT_STAMPS], database->row_count++);
    }
    return code == SQLITE_OK ? run(statements[COMMIT]) : code;
}

int rl_commit(rl_database *database, uint32_t count) { return commit(database, &(rl_inserts){.rows_per_commit = count}); }

int rl_find(rl_database *database, const int64_t *ids, size_t count, bool *found) {
    sqlite3_stmt *select = database->statements[SELECT_TODO];
    int code = run(database->statements[BEGIN_READ]);
    for (size_t index = 0; index < count && code == SQLITE_OK; index++) {
        sqlite3_bind_int64(select, 1, ids[index]);
        found[index] = sqlite3_step(select) == SQLITE_ROW;
        code = sqlite3_reset(select);
    }
    return code == SQLITE_OK ? run(database->statements[COMMIT]) : code;
}

double rl_sqlite_inserts(const rl_inserts *inserts) {
    rl_database *database;
    int code = rl_open(inserts->path, &database);
    if (code != SQLITE_OK) return -code;
    uint64_t start = rl_now();
    double seconds = 0;
    while (code == SQLITE_OK && database->row_count < inserts->max_rows && seconds < inserts->max_seconds) {
        code = commit(database, inserts);
        seconds = (double)(rl_now() - start) / 1e9;
    }
    double count = (double)database->row_count;
    rl_close(database);
    return code == SQLITE_OK ? count / seconds : -code;
}
