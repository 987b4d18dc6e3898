package configfile

import "encoding/json"

type object = map[string]any

// JSONSchema returns a JSON Schema for configuration files. It describes their structure; Merge also checks the values.
func JSONSchema() []byte {
	text := object{"type": []string{"string", "number", "boolean"}}
	reference := func(key string) object {
		return object{"type": "object", "required": []string{key}, "properties": object{key: object{"type": "string"}}, "additionalProperties": false}
	}
	definitions := object{
		"text":   text,
		"value":  object{"anyOf": []any{definition("text"), reference(keyEnv), reference(keyFile)}},
		"values": object{"type": []string{"object", "null"}, "additionalProperties": definition("value")},
	}
	schema := elementSchema(definitions, "configuration", false)
	schema["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	schema["title"] = "gpcs cluster configuration"
	schema["$defs"] = definitions
	out, _ := json.MarshalIndent(schema, "", "  ") // maps of strings always encode
	return append(out, '\n')
}

func definition(name string) object { return object{"$ref": "#/$defs/" + name} }

func elementSchema(definitions object, tag string, named bool) object {
	properties := object{}
	for _, key := range allowedKeys(tag, named) {
		properties[key] = definition("value")
	}
	for _, f := range vocabulary[tag] {
		properties[f.key] = fieldSchema(definitions, f)
	}
	schema := object{"type": []string{"object", "null"}, "properties": properties, "additionalProperties": false}
	if hasType(tag) {
		properties[keyType] = object{"const": typeName(tag)}
		if tag != "primitive" {
			schema["required"] = []string{keyType}
		}
	}
	return schema
}

func fieldSchema(definitions object, f field) object {
	listOf := func(item object) object { return object{"type": []string{"array", "null"}, "items": item} }
	switch f.form {
	case formPairs:
		return definition("values")
	case formIDs:
		return listOf(definition("text"))
	}
	var choices []any
	for _, tag := range f.tags {
		if definitions[tag] == nil {
			definitions[tag] = true // placeholder that ends the recursion, because rules can be nested
			definitions[tag] = elementSchema(definitions, tag, f.form == formNamed)
		}
		choices = append(choices, definition(tag))
	}
	element := definition(f.tags[0])
	switch f.form {
	case formOne:
		return element
	case formNamed:
		return object{"type": []string{"object", "null"}, "additionalProperties": object{"anyOf": choices}}
	case formSets:
		return object{"anyOf": []any{definition("values"), listOf(element)}}
	}
	return listOf(element)
}
