"""Checks docs/openapi.yaml, and the exchanges on standard input against it. Runs with Debian's Python."""
import json
import re
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import jsonschema
import yaml

ROOT = Path(__file__).resolve().parents[2]
SPEC = yaml.safe_load((ROOT / "docs/openapi.yaml").read_text())
OPENAPI = Path("/usr/share/openapi-specification/schemas/v3.0/schema.yaml")
OPERATIONS = {(method.upper(), path): operation for path, item in SPEC["paths"].items()
              for method, operation in item.items() if method != "parameters"}


def allow_null(schema):
    """JSON Schema does not know OpenAPI's `nullable`."""
    return schema | {"type": [schema["type"], "null"]} if schema.get("nullable") else schema


def validate(value, schema):
    whole = json.dumps(schema | {"components": SPEC["components"]})
    jsonschema.Draft4Validator(json.loads(whole, object_hook=allow_null)).validate(value)


def body_schema(operation):
    return operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})


def query_names(operation):
    return {parameter["name"] for parameter in operation.get("parameters", [])}


def check_tables():
    """The daemon's routes, parameters and error codes are exactly the documented ones."""
    source = (ROOT / "node/control/api_routes.c").read_text()
    routes = {(method, path): set(re.findall(r'\{"(\w+)"', rest))
              for method, path, rest in re.findall(r'\{"([A-Z]+)",\s+"(/v1/[^"]*)"(.*?)\}\}\}', source, re.S)}
    assert routes == {(method, path.split("{")[0]): query_names(op) | set(body_schema(op).get("properties", {}))
                      for (method, path), op in OPERATIONS.items()}, routes
    codes = re.findall(r'\{"(\w+)", \d, (\d+)\}', (ROOT / "node/commands/error_code.h").read_text())
    listed = SPEC["components"]["schemas"]["Error"]["properties"]["error"]["properties"]["code"]["enum"]
    assert [name for name, _ in codes] == listed, codes
    manual = (ROOT / "docs/scripting.md").read_text()
    assert all(f"| `{name}` | {status} |" in manual for name, status in codes), "the table in scripting.md"


def check_exchange(method, target, body, status, media_type, answer):
    """Returns the operation if it succeeded."""
    if status != 200:
        validate(answer, SPEC["components"]["responses"]["Error"]["content"][media_type]["schema"])
        return None
    url = urlsplit(target)
    key, = [key for key in OPERATIONS if key[0] == method and re.fullmatch(re.sub("{.*}", ".+", key[1]), url.path)]
    assert set(parse_qs(url.query)) <= query_names(OPERATIONS[key]), target
    validate(body or {}, body_schema(OPERATIONS[key]))
    validate(answer, OPERATIONS[key]["responses"]["200"]["content"][media_type]["schema"])
    return key


jsonschema.Draft4Validator(yaml.safe_load(OPENAPI.read_text())).validate(SPEC)
check_tables()
untested = set(OPERATIONS) - {check_exchange(*exchange) for exchange in json.load(sys.stdin)}
assert not untested, untested
