package command

import "testing"

// A Job names its request type without the package. The external tests in this directory link all commands.
func TestDeclarations_HaveUniqueTypeNames(t *testing.T) {
	packages := map[string]string{}
	for _, d := range declarations {
		if other, found := packages[d.request.Name()]; found {
			t.Errorf("the request type %s is declared in both %s and %s", d.request.Name(), other, d.request.PkgPath())
		}
		packages[d.request.Name()] = d.request.PkgPath()
	}
	if packages["CreateResource"] == "" {
		t.Error("CreateResource is not declared. An external test must import package all")
	}
}
