package redact

import (
	"path"
	"slices"
	"strings"
)

// valueOptions are the options of the Pacemaker tools that carry a parameter's value. A separate option carries its
// name.
var valueOptions = []string{"-v", "-U", "-B", "--update", "--update-both", "--attr-value", "--parameter-value"}

// Args returns the arguments of pcs or a Pacemaker tool with their secrets masked.
func Args(program string, args []string) []string {
	var s Secrets
	masked := slices.Clone(args)
	hide := func(i int, prefix string) {
		s.Add(strings.TrimPrefix(args[i], prefix))
		masked[i] = prefix + Mark
	}
	secretOptions := secretOptionsOf(path.Base(program), args)
	for i, arg := range args {
		name, value, isPair := strings.Cut(arg, "=")
		switch {
		case i > 0 && slices.Contains(secretOptions, args[i-1]):
			hide(i, "")
		case i >= 3 && args[i-3] == "set" && path.Base(program) == "cibsecret":
			hide(i, "")
		case len(arg) > 2 && slices.Contains(secretOptions, arg[:2]):
			hide(i, arg[:2])
		case !isPair || (scanner{text: name}).nameEnd(0) != len(name): // XML, a reason or a plain word
			s.learn(arg, inSentence)
		case slices.Contains(secretOptions, name), value != "" && IsSecret(name, value):
			hide(i, name+"=")
		case name == "value" && slices.Contains(args, "recipient"):
			s.LearnRecipient(value)
			masked[i] = name + "=" + s.Recipient(value)
		default:
			s.learn(value, inValue)
			masked[i] = name + "=" + s.mask(value, inValue)
		}
	}
	// Another argument that equals a secret is a resource or user name, and must not be masked.
	for _, arg := range masked {
		if s.values[arg] {
			s.AddIdentifier(arg)
		}
	}
	for i, arg := range masked {
		if !strings.Contains(arg, Mark) {
			masked[i] = s.mask(arg, inSentence)
		}
	}
	return masked
}

// secretOptionsOf returns the options whose values are secret in a command line.
func secretOptionsOf(program string, args []string) []string {
	if program == "pcs" || program == "gpcs" {
		return []string{"-p", "--token", "--update"}
	}
	for _, arg := range args {
		if strings.HasPrefix(arg, "--") {
			_, arg, _ = strings.Cut(arg, "=")
		}
		if IsName(arg) && !strings.Contains(arg, "=") {
			return valueOptions
		}
	}
	return nil
}
