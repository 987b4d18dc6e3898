package wire

// NonceConnection is a gpcs extension without a value. In Preinit, it asks to use the connection for one request of
// package cib/nonce. A server that stores nonces echoes it in PreinitReply. Other servers ignore it, and the client
// then closes the connection, which they do not log.
//
// After the echo, the TLS handshake begins without StartTLS. The client then sends its request as JSON, and the server
// replies as JSON. The reply null asks the client to send the request again.
const NonceConnection Key = 0x4780

// MaxNonceBytes is the maximum number of bytes that either end reads from the TLS stream of a nonce connection.
const MaxNonceBytes = 32768

// SwapsNonces is a gpcs extension in Init, and has no value. It states that the node swaps the nonce of a database before it
// continues alone. Release 0.5.0 does not.
const SwapsNonces Key = 0x4781
