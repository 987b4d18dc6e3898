# Runs one PAM transaction for gpcsd; see pam.go.
# Standard input: service, user, password and remote host, separated by NUL.
# An empty password selects the account check alone.
import os
import sys

PAM_USER, PAM_RHOST = 2, 4
PAM_PROMPT_ECHO_OFF, PAM_PROMPT_ECHO_ON = 1, 2
PAM_BUF_ERR, PAM_CONV_ERR = 5, 19
PAM_DISALLOW_NULL_AUTHTOK = 1


def transact(service, user, password, remote_host):
    import ctypes as c

    class Message(c.Structure):
        _fields_ = [("style", c.c_int), ("text", c.c_char_p)]

    class Response(c.Structure):
        _fields_ = [("text", c.c_void_p), ("code", c.c_int)]

    Callback = c.CFUNCTYPE(
        c.c_int, c.c_int, c.POINTER(c.POINTER(Message)), c.POINTER(c.POINTER(Response)), c.c_void_p)

    class Conversation(c.Structure):
        _fields_ = [("callback", Callback), ("data", c.c_void_p)]

    pam, libc = c.CDLL("libpam.so.0", c.RTLD_GLOBAL), c.CDLL(None)
    libc.calloc.argtypes, libc.calloc.restype = [c.c_size_t, c.c_size_t], c.POINTER(Response)
    libc.strdup.restype = c.c_void_p
    pam.pam_strerror.restype = c.c_char_p

    @Callback
    def converse(count, messages, result, _):
        styles = [messages[i].contents.style for i in range(count)]
        if PAM_PROMPT_ECHO_ON in styles or (PAM_PROMPT_ECHO_OFF in styles and not password):
            return PAM_CONV_ERR
        responses = libc.calloc(count, c.sizeof(Response))  # PAM frees the array and the strings
        if not responses:
            return PAM_BUF_ERR
        for i, style in enumerate(styles):
            if style == PAM_PROMPT_ECHO_OFF:
                responses[i].text = libc.strdup(password)
        result[0] = responses
        return 0

    handle, conversation, status = c.c_void_p(), Conversation(converse, None), 0

    def call(name, *args):
        nonlocal status
        status = getattr(pam, name)(*args)
        if status != 0:
            raise RuntimeError("%s: %s" % (name, pam.pam_strerror(handle, status).decode("ascii", "replace")))

    call("pam_start", service, user, c.byref(conversation), c.byref(handle))
    try:
        if remote_host:
            call("pam_set_item", handle, PAM_RHOST, remote_host)
        if password:
            call("pam_authenticate", handle, PAM_DISALLOW_NULL_AUTHTOK)
        call("pam_acct_mgmt", handle, 0)
        final_user = c.c_char_p()
        call("pam_get_item", handle, PAM_USER, c.byref(final_user))
        if final_user.value != user:
            raise RuntimeError("a module changed the user name")
    finally:
        pam.pam_end(handle, status)


# Modules and the programs that they run must not be able to write the result.
report = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)
try:
    transact(*sys.stdin.buffer.read().split(b"\0"))
except Exception as error:
    print(error, file=report, flush=True)
    sys.exit(1)
print("gpcs-pam: accepted", file=report, flush=True)
