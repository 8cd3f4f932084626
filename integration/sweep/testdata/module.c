// A module of Redis with one command, TINY.ONE. It needs no header, because a context begins with the function that finds all others.
static int (*respond)(void *, long long);

static int one(void *context, void **args, int count) { return respond(context, 1); }

int RedisModule_OnLoad(void **context) {
  int (*find)(const char *, void *) = context[0];
  void (*describe)(void *, const char *, int, int);
  int (*create)(void *, const char *, void *, const char *, int, int, int);
  find("RedisModule_SetModuleAttribs", &describe);
  find("RedisModule_CreateCommand", &create);
  find("RedisModule_ReplyWithLongLong", &respond);
  describe(context, "tiny", 1, 1);
  return create(context, "tiny.one", one, "readonly", 0, 0, 0);
}
