package web

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// uploadConfig selects a file with the given content in the page's file input. The file is in UTF-16 with CRLF.
func (s session) uploadConfig(text string) {
	s.Helper()
	quoted, err := json.Marshal("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))
	s.must(err)
	evaluate[bool](s, fmt.Sprintf(`{
		const input = document.querySelector("input[type=file]"), transfer = new DataTransfer();
		transfer.items.add(new File([Uint16Array.from(%s, (c) => c.charCodeAt(0))], "cluster.yaml"));
		input.files = transfer.files;
		input.dispatchEvent(new Event("change"));
	} true`, quoted))
	s.awaitScript(`document.querySelector("textarea").value`, text)
}

// awaitScript waits until a JavaScript expression has the given value.
func (s session) awaitScript(expression, want string) {
	s.Helper()
	s.must(s.await(func() error {
		if got := evaluate[string](s, expression); got != want {
			return fmt.Errorf("%s = %q, want %q", expression, got, want)
		}
		return nil
	}))
}

func TestConfigFile_ExportCompareApplyPrune(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	defer sh(t, "node1", "pcs resource delete from_file 2>&1 || true")
	exported := strings.TrimSpace(sh(t, "node1", "pcs config export")) + "\n"
	s.navigate("#/settings/file")
	s.find("button", "^Download$")
	evaluate[bool](s, `window.saved = ""; HTMLAnchorElement.prototype.click = function () { window.savedAs = this.download };
		URL.createObjectURL = (blob) => (blob.text().then((text) => (window.saved = text)), "#"); true`)
	s.press("button", "^Download$")
	s.awaitScript("window.saved", exported)
	s.awaitScript("window.savedAs", "my_cluster.yaml")

	s.press("button", "^Edit here$")
	s.awaitScript(`document.querySelector("textarea").value`, exported)
	s.press("button", "^Compare with the cluster$")
	s.awaitText("The cluster matches the file")

	const file = "resources:\n  from_file:\n    agent: ocf:heartbeat:Dummy\n    meta: {target-role: Stopped}\n"
	s.uploadConfig(strings.Replace(file, "meta", "mtea", 1))
	s.press("button", "^Preview and apply$")
	s.awaitText(`Line 4: .*mtea`)
	s.press("button", "^Go to line 4$")
	s.awaitScript(`((t) => t.value.slice(t.selectionStart, t.selectionEnd))(document.activeElement)`, "    mtea: {target-role: Stopped}")

	s.uploadConfig(file)
	s.press("button", "^Compare with the cluster$")
	s.awaitText(`\+ resources\.from_file`)
	s.awaitText("deleted only if you select Prune")
	s.press("button", "^Preview and apply$")
	s.apply()
	awaitMatch(t, "pcs resource config", `(?s)backup.*from_file`, true)

	// Without Prune, a file that lacks a resource deletes nothing.
	s.uploadConfig(exported)
	s.press("button", "^Preview and apply$")
	s.awaitText(`Configuration diff\s+No changes`)
	s.press("button", "^Cancel$")
	s.press("checkbox", "^Prune")
	s.press("button", "^Preview and apply$")
	s.awaitText(regexp.QuoteMeta("--prune"))
	s.apply()
	awaitMatch(t, "pcs config export", "^"+regexp.QuoteMeta(strings.TrimSpace(exported))+`\s*$`, true)
}
