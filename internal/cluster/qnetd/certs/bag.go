package certs

import (
	"bytes"
	"crypto"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"unicode/utf16"

	"software.sslmate.com/src/go-pkcs12"
)

// Nicknames of the certificates in an NSS database. corosync-qdevice looks up its certificate by clusterNickname.
const (
	caNickname      = "QNet CA"
	serverNickname  = "QNetd Cert"
	clusterNickname = "Cluster Cert"
)

// bag is the content of a PKCS#12 file (RFC 7292), which is the format used to distribute certificates. These files
// have an empty password.
type bag struct {
	cert   *x509.Certificate
	key    crypto.Signer
	others []*x509.Certificate // the remaining certificates, normally only the CA
}

// ASN.1 structures of a PKCS#12 file.
type (
	pfx struct {
		Version int
		Safe    contentInfo
		MAC     macData `asn1:"optional"`
	}
	contentInfo struct {
		Type    asn1.ObjectIdentifier
		Content []byte `asn1:"tag:0,explicit"`
	}
	macData struct {
		Digest struct {
			Algorithm pkix.AlgorithmIdentifier
			Digest    []byte
		}
		Salt       []byte
		Iterations int `asn1:"optional,default:1"`
	}
	safeBag struct {
		Type       asn1.ObjectIdentifier
		Value      asn1.RawValue
		Attributes []attribute `asn1:"set"`
	}
	certBag struct {
		Type asn1.ObjectIdentifier
		Data []byte `asn1:"tag:0,explicit"`
	}
	attribute struct {
		Type   asn1.ObjectIdentifier
		Values []asn1.RawValue `asn1:"set"`
	}
)

// Object identifiers of RFC 7292 and RFC 8018.
var (
	oidPBES2           = pkcs(5, 13)
	oidData            = pkcs(7, 1)
	oidFriendlyName    = pkcs(9, 20)
	oidLocalKeyID      = pkcs(9, 21)
	oidX509Certificate = pkcs(9, 22, 1)
	oidKeyBag          = pkcs(12, 10, 1, 1)
	oidShroudedKeyBag  = pkcs(12, 10, 1, 2)
	oidCertBag         = pkcs(12, 10, 1, 3)
	oidSHA256          = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}
)

// pkcs returns the object identifier with the given arcs under the PKCS prefix.
func pkcs(arcs ...int) asn1.ObjectIdentifier {
	return append(asn1.ObjectIdentifier{1, 2, 840, 113549, 1}, arcs...)
}

// openBag parses a PKCS#12 file written by gpcs or by NSS's pk12util.
func openBag(data []byte) (b bag, err error) {
	plain, err := normalizeBag(data)
	if err != nil {
		return b, err
	}
	private, first, rest, err := pkcs12.DecodeChain(plain, "")
	if err != nil {
		return b, err
	}
	key, ok := private.(crypto.Signer)
	if !ok {
		return b, errors.New("the private key cannot be used for signing")
	}
	b.key = key
	for _, c := range append(rest, first) { // NSS puts the CA first
		if matchesKey(c, key) {
			b.cert = c
		} else {
			b.others = append(b.others, c)
		}
	}
	if b.cert == nil {
		return b, errors.New("no certificate matches the private key")
	}
	return b, nil
}

// matchesKey reports whether cert is a certificate for key.
func matchesKey(cert *x509.Certificate, key crypto.Signer) bool {
	public, ok := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(key.Public())
}

// normalizeBag converts the outer and inner layers of a PKCS#12 file to DER. It drops the MAC, which is valid only for
// the original encoding and gives no protection with an empty password.
func normalizeBag(data []byte) ([]byte, error) {
	outer, err := berToDER(data)
	if err != nil {
		return nil, err
	}
	var file struct {
		Version int
		Safe    contentInfo
	}
	if _, err := asn1.Unmarshal(outer, &file); err != nil {
		return nil, fmt.Errorf("%w: %w", errBER, err)
	}
	inner, err := berToDER(file.Safe.Content)
	if err != nil {
		return nil, err
	}
	file.Safe.Content, err = limitKeyDerivation(inner)
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(file)
}

// encode returns a PKCS#12 file that pk12util can import, with the nicknames that corosync-qdevice expects.
func (b bag) encode() ([]byte, error) { return b.encodeAs(clusterNickname) }

// encodeAs is like encode, with the given nickname for the certificate and its key.
func (b bag) encodeAs(nickname string) ([]byte, error) {
	key, err := x509.MarshalPKCS8PrivateKey(b.key)
	if err != nil {
		return nil, err
	}
	id := sha256.Sum256(b.cert.Raw)
	keyID := attribute{oidLocalKeyID, []asn1.RawValue{{Tag: asn1.TagOctetString, Bytes: id[:]}}} // pairs key and cert
	var w derWriter
	certificateBag := func(cert *x509.Certificate, attributes ...attribute) safeBag {
		return safeBag{oidCertBag, explicitTag(w.der(certBag{oidX509Certificate, cert.Raw})), attributes}
	}
	bags := []safeBag{
		{oidKeyBag, explicitTag(key), []attribute{friendlyName(nickname), keyID}},
		certificateBag(b.cert, friendlyName(nickname), keyID),
	}
	for _, ca := range b.others {
		bags = append(bags, certificateBag(ca, friendlyName(caNickname)))
	}
	safe := w.der([]contentInfo{{oidData, w.der(bags)}})
	out := w.der(pfx{Version: 3, Safe: contentInfo{oidData, safe}, MAC: computeMAC(safe)})
	return out, w.err
}

// derWriter encodes values as DER and collects the errors.
type derWriter struct{ err error }

func (w *derWriter) der(v any) []byte {
	out, err := asn1.Marshal(v)
	w.err = errors.Join(w.err, err)
	return out
}

// explicitTag wraps a DER value in the context-specific tag [0].
func explicitTag(der []byte) asn1.RawValue {
	return asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Bytes: der}
}

// friendlyName returns the attribute that sets a certificate's nickname in an NSS database.
func friendlyName(name string) attribute {
	var text []byte
	for _, unit := range utf16.Encode([]rune(name)) {
		text = append(text, byte(unit>>8), byte(unit))
	}
	return attribute{oidFriendlyName, []asn1.RawValue{{Tag: asn1.TagBMPString, Bytes: text}}}
}

// computeMAC returns the MAC of RFC 7292, appendix B, for an empty password and one iteration. pk12util requires a MAC.
func computeMAC(safe []byte) (m macData) {
	const block = 64 // block size of SHA-256 in bytes
	m.Salt = make([]byte, 8)
	_, _ = rand.Read(m.Salt) // never fails
	m.Iterations = 1
	const purposeMAC = 3 // the ID byte that derives a MAC key
	seed := append(bytes.Repeat([]byte{purposeMAC}, block), bytes.Repeat(m.Salt, block/len(m.Salt))...)
	key := sha256.Sum256(append(seed, make([]byte, block)...)) // the empty password is only its terminating zeros
	mac := hmac.New(sha256.New, key[:])
	mac.Write(safe)
	m.Digest.Algorithm = pkix.AlgorithmIdentifier{Algorithm: oidSHA256, Parameters: asn1.NullRawValue}
	m.Digest.Digest = mac.Sum(nil)
	return m
}
