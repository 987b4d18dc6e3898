package certs

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"math/big"
	"slices"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"gpcs/test/testutil/fuzztest"
)

// FuzzReaders passes a file to the BER, PKCS#12 and certificate readers.
func FuzzReaders(f *testing.F) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		f.Fatal(err)
	}
	cert, errParse := parseCertificate(der)
	plain, errPlain := bag{cert: cert, key: key}.encode()
	encrypted, errEncrypted := pkcs12.Modern2023.WithIterations(1).Encode(key, cert, nil, "")
	if err := errors.Join(errParse, errPlain, errEncrypted); err != nil {
		f.Fatal(err)
	}
	f.Add(plain)
	f.Add(encrypted)
	f.Add(slices.Concat([]byte{0x30, 0x80}, plain[4:], []byte{0, 0})) // indefinite length, as NSS writes it
	f.Add(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	f.Add([]byte("\x30\x80\x06\x01\x2a\x05\x00\xa0\x80\x04\x01a\x24\x80\x04\x01b\x00\x00\x00\x00\x00\x00"))
	f.Add([]byte("\x04\x84\xff\xff\xff\xff"))
	f.Add(bytes.Repeat([]byte{0x30, 0x80}, 100))
	f.Fuzz(func(t *testing.T, data []byte) {
		var converted []byte
		var err error
		fuzztest.LimitAllocation(t, len(data), func() { converted, err = berToDER(data) })
		if err == nil {
			rest, errDER := asn1.Unmarshal(converted, &asn1.RawValue{})
			again, errAgain := berToDER(converted)
			if errDER != nil || len(rest) > 0 || errAgain != nil || !bytes.Equal(again, converted) {
				t.Errorf("berToDER(%x) = %x, which is not stable DER: %v, %v", data, converted, errDER, errAgain)
			}
		}
		if b, err := openBag(data); err == nil && !matchesKey(b.cert, b.key) {
			t.Error("openBag() returned a certificate for another key")
		}
		if _, err := parseCertificate(data); err != nil && !errors.Is(err, ErrCertificate) {
			t.Errorf("parseCertificate() = %v, want ErrCertificate", err)
		}
	})
}
