"""Checks docs/openapi.yaml, and exchanges with the API against it. Runs with Debian's Python.

usage: api_schema.py routes     prints [method, path, role] of every route
       api_schema.py            reads {"exchanges": [...], "succeed": ["GET /v1/status", ...], "refuse": [...]}
"""
import json
import re
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import jsonschema
import yaml

ROOT = Path(__file__).resolve().parents[2]
OPENAPI = Path("/usr/share/openapi-specification/schemas/v3.0/schema.yaml")


def load(path):
    return yaml.load(path.read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))


SPEC = load(ROOT / "docs/openapi.yaml")
SCHEMAS = SPEC["components"]["schemas"]
OPERATIONS = {(method.upper(), path): operation for path, item in SPEC["paths"].items()
              for method, operation in item.items()}
CODES = dict(re.findall(r'\{"(\w+)", \d, (\d+)\}', (ROOT / "node/commands/error_code.h").read_text()))


def strict(schema):
    """Refuses fields that are not listed, and translates OpenAPI's `nullable`, which JSON Schema does not know."""
    if schema.get("type") == "object" and "properties" in schema:
        schema = {"additionalProperties": False} | schema
    if schema.get("nullable") is True:
        return {"anyOf": [schema, {"type": "null"}]}
    return schema


COMPONENTS = json.loads(json.dumps(SPEC["components"]), object_hook=strict)


def innermost(error):
    return [line for inner in error.context for line in innermost(inner)] or \
        [f"{'/'.join(map(str, error.absolute_path))}: {error.message[:200]}"]


def mismatches(value, schema):
    validator = jsonschema.Draft4Validator(schema | {"components": COMPONENTS})
    return [line for error in validator.iter_errors(value) for line in innermost(error)]


def check_description():
    jsonschema.Draft4Validator(load(OPENAPI)).validate(SPEC)
    named = set(re.findall(r"#/components/schemas/(\w+)", json.dumps(SPEC)))
    assert named == set(SCHEMAS), f"missing or unused schemas: {named ^ set(SCHEMAS)}"
    listed = SCHEMAS["Error"]["properties"]["error"]["properties"]["code"]["enum"]
    assert list(CODES) == listed, f"error_code.h has {list(CODES)}"
    manual = ROOT / "docs/api.md"
    if manual.exists():
        rows = dict(re.findall(r"^\| `(\w+)` \| (\d{3}) \|", manual.read_text(), re.M))
        assert rows == CODES, f"the table in api.md: {set(rows.items()) ^ set(CODES.items())}"


def route_of(method, target):
    """As in the daemon, the route with the most literal characters wins."""
    path = urlsplit(target).path
    found = [key for key in OPERATIONS if key[0] == method and re.fullmatch(re.sub("{.*}", ".+", key[1]), path)]
    return max(found, key=lambda key: len(re.sub("{.*}", "", key[1])), default=None)


def check_exchange(method, target, body, status, media_type, answer):
    """Returns what is wrong with it."""
    if status >= 300:
        return mismatches(answer, SPEC["components"]["responses"]["Error"]["content"][media_type]["schema"]) or \
            ([] if CODES[answer["error"]["code"]] == str(status) else [f"status {status} for {answer}"])
    operation = OPERATIONS[route_of(method, target)]
    if str(status) not in operation["responses"]:
        return [f"status {status} is not described"]
    wrong = mismatches(answer, operation["responses"][str(status)]["content"][media_type]["schema"])
    names = {parameter.get("name", "timeout_ms") for parameter in operation["parameters"]}
    wrong += [f"'{name}' is not described" for name in set(parse_qs(urlsplit(target).query)) - names]
    if request := operation.get("requestBody", {}).get("content", {}).get("application/json"):
        wrong += mismatches(body or {}, request["schema"])
    return wrong


def check_exchanges(exchanges, succeed, refuse):
    wrong, succeeded, refused = [], set(), set()
    for exchange in exchanges:
        method, target, body, status, _, answer = exchange
        route = " ".join(route_of(method, target) or ())
        wrong += [f"{route or target}: {line}" for line in check_exchange(*exchange)]
        if status < 300 and "error" not in answer and "dry_run" not in target and not (body or {}).get("dry_run"):
            succeeded.add(route)
        elif status >= 300 and status not in (400, 403):
            refused.add(route)
    wrong += [f"{route} never succeeded" for route in set(succeed) - succeeded]
    wrong += [f"{route} was never refused by its command" for route in set(refuse) - refused]
    return sorted(set(wrong))


if __name__ == "__main__":
    if sys.argv[1:] == ["routes"]:
        check_description()
        json.dump([[*key, operation["x-role"]] for key, operation in OPERATIONS.items()], sys.stdout)
    else:
        sys.exit("\n".join(check_exchanges(**json.load(sys.stdin))) or 0)
