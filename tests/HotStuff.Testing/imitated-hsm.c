/* A PKCS#11 library that makes SoftHSM behave as the source code of a vendor's library says. No device was compared with it.
 *
 * -DYUBIHSM  github.com/Yubico/yubihsm-shell, folder pkcs11. It knows the curve only by its name. A login fails while all sessions of
 *            the device are taken, here while the file "busy" exists.
 * -DNETHSM   github.com/Nitrokey/nethsm-pkcs11 2.2. It knows the curve only by its OID, and a login holds for one session. A wrong
 *            password is CKR_USER_TYPE_INVALID. Generating needs the administrator's password, here the file "administrator".
 * -DTOOL     A program that generates a key: vendor-tool PIN LABEL ID sensitive|extractable|readable|p256
 *
 * Neither device reports wrong PINs in its flags. The library appends its initializations and logins to the file "calls". */
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

typedef unsigned long word;
typedef word (*function)(word, word, word, word, word, word, word, word);
struct functions { word version; function at[68]; };
struct attribute { word type; const void *value; word length; };
struct token_info { char names[96]; word flags; };

enum { INITIALIZE = 0, GET_SLOT_LIST = 4, GET_TOKEN_INFO = 6, OPEN_SESSION = 12, LOGIN = 18, FIND_INIT = 26, SIGN_INIT = 42, GENERATE = 59 };
enum { CKA_TOKEN = 1, CKA_LABEL = 3, CKA_ID = 0x102, CKA_SENSITIVE = 0x103, CKA_EXTRACTABLE = 0x162, CKA_EC_PARAMS = 0x180 };
enum { CKM_EC_KEY_PAIR_GEN = 0x1040, CKM_EC_EDWARDS_KEY_PAIR_GEN = 0x1055 };
enum { CKU_USER = 1, CKF_RW_SESSION = 2, CKF_SERIAL_SESSION = 4, CKF_USER_PIN_COUNT_LOW = 0x10000 };
enum
{
    CKR_ATTRIBUTE_VALUE_INVALID = 0x13, CKR_PIN_INCORRECT = 0xa0, CKR_SESSION_COUNT = 0xb1, CKR_USER_ALREADY_LOGGED_IN = 0x100,
    CKR_USER_NOT_LOGGED_IN = 0x101, CKR_USER_TYPE_INVALID = 0x103, CKR_CURVE_NOT_SUPPORTED = 0x140,
};

static const char curve_name[] = "\023\014edwards25519";
static struct functions *real;

static word load(void)
{
    word (*get)(struct functions **) = dlsym(dlopen(SOFTHSM, RTLD_NOW), "C_GetFunctionList");
    return get(&real);
}

#ifdef TOOL

#define CALL(index, ...) call(index, (word[8]){ __VA_ARGS__ })

static word call(int index, word *a) { return real->at[index](a[0], a[1], a[2], a[3], a[4], a[5], a[6], a[7]); }

int main(int count, char **arguments)
{
    if (count != 5)
        return 2;
    const char *pin = arguments[1], *label = arguments[2], *id = arguments[3], *kind = arguments[4];
    char yes = 1, sensitive = strcmp(kind, "readable") != 0, extractable = !strcmp(kind, "extractable"), p256 = !strcmp(kind, "p256");
    const char *curve = p256 ? "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07" : curve_name;
    /* The public key gets the first four, and the private key the last five. */
    struct attribute all[] =
    {
        { CKA_EC_PARAMS, curve, strlen(curve) }, { CKA_TOKEN, &yes, 1 }, { CKA_LABEL, label, strlen(label) }, { CKA_ID, id, strlen(id) },
        { CKA_SENSITIVE, &sensitive, 1 }, { CKA_EXTRACTABLE, &extractable, 1 },
    };
    word mechanism[3] = { p256 ? CKM_EC_KEY_PAIR_GEN : CKM_EC_EDWARDS_KEY_PAIR_GEN }, slots[2], slot_count = 2, session, keys[2];
    return load()
        || CALL(INITIALIZE, 0)
        || CALL(GET_SLOT_LIST, 1, (word)slots, (word)&slot_count)
        || CALL(OPEN_SESSION, slots[0], CKF_RW_SESSION | CKF_SERIAL_SESSION, 0, 0, (word)&session)
        || CALL(LOGIN, session, CKU_USER, (word)pin, strlen(pin))
        || CALL(GENERATE, session, (word)mechanism, (word)all, 4, (word)(all + 1), 5, (word)keys, (word)(keys + 1));
}

#else

#define HOOK(name) static word name(word a, word b, word c, word d, word e, word f, word g, word h)
#define PASS(index) real->at[index](a, b, c, d, e, f, g, h)

static char logged_in[4096];

static int exists(const char *file) { return access(file, F_OK) == 0; }

static void note(const char *call)
{
    FILE *file = fopen("calls", "a");
    fprintf(file, "%s\n", call);
    fclose(file);
}

static int names_curve(word template, word count)
{
    for (const struct attribute *one = (const void *)template; count > 0; count--, one++)
    {
        if (one->type == CKA_EC_PARAMS)
            return one->length == strlen(curve_name) && !memcmp(one->value, curve_name, one->length);
    }

    return 0;
}

HOOK(initialize)
{
    note("initialize");
    memset(logged_in, 0, sizeof logged_in);
    return PASS(INITIALIZE);
}

HOOK(get_token_info)
{
    word result = PASS(GET_TOKEN_INFO);
    ((struct token_info *)b)->flags &= ~(word)CKF_USER_PIN_COUNT_LOW;
    return result;
}

#ifdef YUBIHSM

HOOK(log_in)
{
    note("login");
    return exists("busy") ? CKR_SESSION_COUNT : PASS(LOGIN);
}

HOOK(generate) { return names_curve(c, d) ? PASS(GENERATE) : CKR_CURVE_NOT_SUPPORTED; }

#else

/* The network's latency makes concurrent calls overlap. */
static void round_trip(void) { usleep(20000); }

HOOK(log_in)
{
    note("login");
    round_trip();
    word result = PASS(LOGIN);
    if (result == CKR_USER_ALREADY_LOGGED_IN)
        result = 0;
    logged_in[a % sizeof logged_in] = !result;
    return result == CKR_PIN_INCORRECT ? CKR_USER_TYPE_INVALID : result;
}

HOOK(generate)
{
    if (!exists("administrator"))
        return CKR_USER_NOT_LOGGED_IN;
    return names_curve(c, d) ? CKR_ATTRIBUTE_VALUE_INVALID : PASS(GENERATE);
}

HOOK(find_init) { return logged_in[a % sizeof logged_in] ? PASS(FIND_INIT) : CKR_USER_NOT_LOGGED_IN; }

HOOK(sign_init)
{
    round_trip();
    return logged_in[a % sizeof logged_in] ? PASS(SIGN_INIT) : CKR_USER_NOT_LOGGED_IN;
}

#endif

word C_GetFunctionList(struct functions **list)
{
    static struct functions own;
    word result = load();
    own = *real;
    own.at[INITIALIZE] = initialize;
    own.at[GET_TOKEN_INFO] = get_token_info;
    own.at[LOGIN] = log_in;
    own.at[GENERATE] = generate;
#ifdef NETHSM
    own.at[FIND_INIT] = find_init;
    own.at[SIGN_INIT] = sign_init;
#endif
    *list = &own;
    return result;
}

#endif
