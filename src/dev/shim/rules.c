/* Applies rules to calls: lets them fail, wait or lie, or kills the process. */
#include "shim.h"

#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct rule {
  _Atomic uint32_t is_on; /* written last, and cleared first */
  uint32_t operations;
  uint32_t action;
  int32_t error;
  uint64_t skip;         /* the rule does not apply to this many calls at first */
  uint64_t times;        /* how often the rule applies; 0: without limit */
  uint64_t micros;
  _Atomic uint64_t seen; /* the matching calls so far */
  _Atomic uint64_t applied;
};
_Static_assert(sizeof(struct rule) <= RULE_PATH_AT, "the numbers of a rule overlap its path");

#define HANG_LOOK_US 2000

static struct rule *rule_at(int index) {
  return (struct rule *)(control + RULES_AT + index * RULE_BYTES);
}

static void die(void) {
  syscall(SYS_kill, (long)getpid(), (long)SIGKILL);
  for (;;) pause();
}

static void sleep_us(uint64_t micros) {
  struct timespec left = {(time_t)(micros / 1000000), (long)(micros % 1000000) * 1000};
  while (syscall(SYS_nanosleep, &left, &left) != 0 && errno == EINTR) {
  }
}

static int matches(struct rule *rule, int operation, const char *path, const char *other) {
  if (!atomic_load(&rule->is_on) || (rule->operations & (uint32_t)operation) == 0) return 0;
  const char *part = (const char *)rule + RULE_PATH_AT;
  return strstr(path, part) != NULL || (other != NULL && strstr(other, part) != NULL);
}

/* Counts a matching call, and returns whether the rule applies to it. */
static int applies(struct rule *rule) {
  if (atomic_fetch_add(&rule->seen, 1) < rule->skip) return 0;
  uint64_t before = atomic_fetch_add(&rule->applied, 1);
  if (rule->times == 0 || before < rule->times) return 1;
  atomic_fetch_sub(&rule->applied, 1);
  return 0;
}

struct effect apply_rules(int operation, const char *path, const char *other) {
  struct effect effect = {0, 0, 0};
  if (control == NULL || path == NULL) return effect;
  int kept = errno;
  for (int index = 0; index < RULES; index += 1) {
    struct rule *rule = rule_at(index);
    if (!matches(rule, operation, path, other) || !applies(rule)) continue;
    switch (rule->action) {
      case DO_ERROR: effect.error = rule->error; break;
      case DO_SLEEP: sleep_us(rule->micros); break;
      case DO_HANG: while (atomic_load(&rule->is_on)) sleep_us(HANG_LOOK_US); break;
      case DO_LIE: effect.lie = 1; break;
      case DO_KILLBEFORE: die(); break;
      case DO_KILLAFTER: effect.kill_after = 1; break;
    }
  }
  errno = effect.error != 0 ? effect.error : kept;
  return effect;
}

void finish_call(struct effect effect) {
  if (effect.kill_after) die();
}
