#include "meter.h"

#include <sqlite3.h>
#include <stdio.h>
#include <time.h>

static const char settings[] = "PRAGMA synchronous = FULL; PRAGMA cache_size = -8000; PRAGMA secure_delete = FAST;"
                               "PRAGMA wal_autocheckpoint = 4000; PRAGMA journal_size_limit = 67108864";
static const char filler[] =
    "buy milk, call the plumber, write to grandmother, water the plants, pay the rent, then rest.";

/// A fixed sequence of numbers that look random.
static uint64_t scrambled(uint64_t number) {
    number = (number + 1) * 0x9e3779b97f4a7c15u;
    return (number ^ number >> 32) * 0x9e3779b97f4a7c15u;
}

static int run(sqlite3_stmt *statement) {
    sqlite3_step(statement);
    return sqlite3_reset(statement);
}

static int insert(const rl_inserts *inserts, sqlite3_stmt *todo, sqlite3_stmt *stamps, uint64_t number) {
    uint64_t noise = scrambled(number);
    uint64_t place = inserts->has_random_times ? (noise >> 16) % inserts->max_rows : number;
    uint64_t milliseconds = 1750000000000u + place * 37;
    char key[33], date[32];
    snprintf(key, sizeof key, "%016llx%016llx", (unsigned long long)number, (unsigned long long)noise);
    time_t seconds = (time_t)(milliseconds / 1000);
    struct tm parts;
    size_t length = strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    snprintf(date + length, sizeof date - length, ".%03uZ", (unsigned)(milliseconds % 1000));
    sqlite3_bind_text(todo, 1, key, -1, SQLITE_TRANSIENT);
    sqlite3_bind_text(todo, 2, filler, inserts->has_random_times ? 14 + (int)((noise >> 40) % 78) : 29, SQLITE_STATIC);
    sqlite3_bind_text(todo, 3, date, -1, SQLITE_TRANSIENT);
    int code = run(todo);
    if (code != SQLITE_OK) return code;
    sqlite3_bind_int64(stamps, 1, (sqlite3_int64)(milliseconds << 16));
    sqlite3_bind_int64(stamps, 2, (sqlite3_int64)noise);
    return run(stamps);
}

double rl_sqlite_inserts(const rl_inserts *inserts) {
    const char *texts[] = {
        "BEGIN IMMEDIATE", "COMMIT", "INSERT INTO todos (extern_id, todo, completed, created_at) VALUES (?1, ?2, 0, ?3)",
        "INSERT INTO stamps (id, presence_time, presence_origin, checksum) VALUES (last_insert_rowid(), ?1, ?2, ?2)"};
    sqlite3_stmt *statements[4] = {0};
    sqlite3 *database;
    int code = sqlite3_open_v2(inserts->path, &database, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    if (code == SQLITE_OK) code = sqlite3_db_config(database, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, (int *)NULL);
    if (code == SQLITE_OK) code = sqlite3_exec(database, settings, NULL, NULL, NULL);
    for (int index = 0; index < 4 && code == SQLITE_OK; index++) {
        code = sqlite3_prepare_v2(database, texts[index], -1, &statements[index], NULL);
    }
    uint64_t count = 0, start = rl_now();
    double seconds = 0;
    while (code == SQLITE_OK && count < inserts->max_rows && seconds < inserts->max_seconds) {
        code = run(statements[0]);
        for (uint32_t row = 0; row < inserts->rows_per_commit && code == SQLITE_OK; row++) {
            code = insert(inserts, statements[2], statements[3], count++);
        }
        if (code == SQLITE_OK) code = run(statements[1]);
        seconds = (double)(rl_now() - start) / 1e9;
    }
    for (int index = 0; index < 4; index++) sqlite3_finalize(statements[index]);
    sqlite3_close(database);
    return code == SQLITE_OK ? (double)count / seconds : -code;
}
