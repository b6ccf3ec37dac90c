/*
 * This library is preloaded into a replica. It replaces functions of the C library that work on the
 * files of one directory, or that read the clocks. The constants in capitals are defined by layout.ts.
 *
 *   TORTURE_SHIM_FOLDER   contains the control file, the journal of names, kept files and saved pages
 *   TORTURE_SHIM_DATA     the directory whose files are controlled
 */
#ifndef SHIM_H
#define SHIM_H

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

/* The replaced function of the C library. */
#define REAL(type, name, ...)                                                   \
  ({                                                                            \
    static _Atomic(void *) real_##name;                                         \
    void *found_##name = atomic_load_explicit(&real_##name, memory_order_relaxed); \
    if (found_##name == NULL) {                                                 \
      found_##name = dlsym(RTLD_NEXT, #name);                                   \
      atomic_store_explicit(&real_##name, found_##name, memory_order_relaxed);  \
    }                                                                           \
    ((type(*)(__VA_ARGS__))found_##name);                                       \
  })

/* shim.c: the mapped control file; NULL if the process is not controlled. */
extern char *control;
extern char shim_folder[];
/* The path relative to the data directory; NULL if it is outside. */
const char *inside(const char *path);

/* rules.c */
struct effect {
  int error;      /* for errno; 0: the call is made */
  int lie;        /* the call reports success without doing anything */
  int kill_after; /* the process is killed when the call has returned */
};
struct effect apply_rules(int operation, const char *path, const char *other);
void finish_call(struct effect effect);

/* files.c: the files behind descriptors. All functions accept descriptors of other files. */
#define NO_FILE (-1)
int file_of(int fd);
const char *path_of(int file);
void opened(int fd, const char *path, int is_new);
void closed(int fd);
void about_to_write(int file, int fd, off_t at, size_t bytes);
void written(int file, off_t at, off_t end);
void truncated(int file, off_t length);
off_t size_when_written(int file);
struct mark {
  off_t size;
  uint64_t names;
};
struct mark before_sync(int fd);
void synced(int file, struct mark mark);

/*
 * names.c: the journal of created, renamed and removed names, until a sync makes the changes durable.
 * Call `keep` before a call that removes a name, and then `note_renamed`, `note_unlinked` or
 * `note_failed` from the same thread. A lock is held in between.
 */
struct mark_of_name {
  int64_t kept; /* the number of the kept file; -1: the file did not exist, or cannot be kept */
  off_t synced;
};
struct mark_of_name keep(const char *path);
void note_created(const char *path);
void note_renamed(const char *from, const char *to, struct mark_of_name gone);
void note_unlinked(const char *path, struct mark_of_name gone);
void note_failed(struct mark_of_name gone);
uint64_t names_changed(void);
void names_synced(uint64_t up_to);

/* files.c, for names.c */
off_t synced_bytes(const char *path);
void rename_file(const char *from, const char *to);
void forget_file(const char *path);

#endif
