package certs

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
)

// maxIterations limits each key derivation in a PKCS#12 file. NSS uses 600,000.
const maxIterations = 2_000_000

var (
	errIterations = fmt.Errorf("key derivation has more than %d iterations", maxIterations)
	errNoKeyBag   = errors.New("no private key found in the unencrypted parts of the PKCS#12 file")
)

// limitKeyDerivation checks the iteration counts in a DER-encoded AuthenticatedSafe (RFC 7292, section 4.1), because
// the pkcs12 package accepts any count. It returns the AuthenticatedSafe with the unencrypted parts first.
//
// The iteration count of a key inside an encrypted part cannot be checked here. Therefore an unencrypted part must have
// a key: the pkcs12 package reads that key first, and refuses a second key before it decrypts it.
func limitKeyDerivation(authenticatedSafe []byte) ([]byte, error) {
	type part struct {
		Type    asn1.ObjectIdentifier
		Content asn1.RawValue `asn1:"tag:0,explicit"`
	}
	var parts, plain, encrypted []part
	if _, err := asn1.Unmarshal(authenticatedSafe, &parts); err != nil {
		return nil, fmt.Errorf("%w: %w", errBER, err)
	}
	hasKey := false
	for _, p := range parts {
		if !p.Type.Equal(oidData) {
			if err := checkEncryptedData(p.Content.Bytes); err != nil {
				return nil, err
			}
			encrypted = append(encrypted, p)
			continue
		}
		partHasKey, err := checkKeyBags(p.Content.Bytes)
		if err != nil {
			return nil, err
		}
		hasKey = hasKey || partHasKey
		plain = append(plain, p)
	}
	if !hasKey {
		return nil, errNoKeyBag
	}
	return asn1.Marshal(slices.Concat(plain, encrypted))
}

// checkKeyBags checks the encrypted keys in an unencrypted part, and reports whether the part has any key.
func checkKeyBags(content []byte) (hasKey bool, err error) {
	var safeContents []byte
	if _, err := asn1.Unmarshal(content, &safeContents); err != nil {
		return false, fmt.Errorf("%w: %w", errBER, err)
	}
	var bags []struct {
		Type  asn1.ObjectIdentifier
		Value asn1.RawValue `asn1:"tag:0,explicit"`
	}
	if _, err := asn1.Unmarshal(safeContents, &bags); err != nil {
		return false, fmt.Errorf("%w: %w", errBER, err)
	}
	for _, b := range bags {
		isEncryptedKey := b.Type.Equal(oidShroudedKeyBag)
		if isEncryptedKey || b.Type.Equal(oidKeyBag) {
			hasKey = true
		}
		if !isEncryptedKey {
			continue
		}
		var key struct{ Algorithm pkix.AlgorithmIdentifier }
		if _, err := asn1.Unmarshal(b.Value.Bytes, &key); err != nil {
			return false, fmt.Errorf("%w: %w", errBER, err)
		}
		if err := checkIterations(key.Algorithm); err != nil {
			return false, err
		}
	}
	return hasKey, nil
}

// checkEncryptedData checks the iteration count with which an encrypted part was encrypted.
func checkEncryptedData(content []byte) error {
	var data struct {
		Version int
		Info    struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
		}
	}
	if _, err := asn1.Unmarshal(content, &data); err != nil {
		return fmt.Errorf("%w: %w", errBER, err)
	}
	return checkIterations(data.Info.Algorithm)
}

// checkIterations checks a password-based cipher: PBES2 (RFC 8018), or one of RFC 7292, appendix C.
func checkIterations(cipher pkix.AlgorithmIdentifier) error {
	parameters := cipher.Parameters.FullBytes
	if cipher.Algorithm.Equal(oidPBES2) {
		var pbes2 struct{ KDF pkix.AlgorithmIdentifier }
		if _, err := asn1.Unmarshal(parameters, &pbes2); err != nil {
			return fmt.Errorf("%w: %w", errBER, err)
		}
		parameters = pbes2.KDF.Parameters.FullBytes
	}
	var kdf struct {
		Salt       asn1.RawValue
		Iterations int64
	}
	if _, err := asn1.Unmarshal(parameters, &kdf); err != nil {
		return fmt.Errorf("%w: %w", errBER, err)
	}
	if kdf.Iterations > maxIterations {
		return errIterations
	}
	return nil
}
