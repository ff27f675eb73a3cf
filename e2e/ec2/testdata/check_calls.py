"""Checks recorded requests against botocore: their signatures, and their parameters against AWS's models of the APIs."""

import json
import sys
from urllib.parse import parse_qsl

import botocore.session
from botocore.auth import S3SigV4Auth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.serialize import create_serializer
from botocore.validate import ParamValidator

session = botocore.session.get_session()


def signature_problem(call):
    fields = dict(part.strip().split("=", 1) for part in call["headers"]["authorization"].split(" ", 1)[1].split(","))
    key, _, region, service, _ = fields["Credential"].split("/")
    headers = {name: call["headers"][name] for name in fields["SignedHeaders"].split(";")}
    if unsigned := [name for name in call["headers"] if name.startswith("x-amz-") and name not in headers]:
        return f"{unsigned} are not signed"
    request = AWSRequest(call["method"], call["url"], headers, call["form"])
    request.context["timestamp"] = headers["x-amz-date"]
    signer = (S3SigV4Auth if service == "s3" else SigV4Auth)(Credentials(key, "dummy"), service, region)
    if signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request) != fields["Signature"]:
        return "its signature is wrong"
    return None


def parse(shape, prefix, form, ec2):
    """Returns the value that the form has for a shape, or None. Names may be guessed, because botocore serializes it again."""
    if not any(name.lower() == prefix.lower() or name.lower().startswith(prefix.lower() + ".") for name in form) and prefix:
        return None
    if shape.type_name == "structure":
        found = {}
        for name, member in shape.members.items():
            wire = member.serialization.get("queryName") or member.serialization.get("name") or name
            if (value := parse(member, f"{prefix}.{wire}".lstrip("."), form, ec2)) is not None:
                found[name] = value
        return found
    if shape.type_name == "list":
        items = []
        while (item := parse(shape.member, f"{prefix}{'' if ec2 else '.member'}.{len(items) + 1}", form, ec2)) is not None:
            items.append(item)
        return items
    text = next(value for name, value in form.items() if name.lower() == prefix.lower())
    if getattr(shape, "enum", None) and text not in shape.enum:
        raise ValueError(f"{prefix} can't be {text}")
    return {"integer": int, "boolean": {"true": True, "false": False}.get}.get(shape.type_name, str)(text)


def parameter_problem(call):
    form = dict(parse_qsl(call["form"], keep_blank_values=True))
    model = session.get_service_model(call["service"])
    operation = model.operation_model(form["Action"])
    arguments = parse(operation.input_shape, "", form, call["service"] == "ec2")
    if (report := ParamValidator().validate(arguments, operation.input_shape)).has_errors():
        return report.generate_report()
    theirs = create_serializer("ec2" if call["service"] == "ec2" else "query").serialize_to_request(arguments, operation)["body"]
    if theirs["Version"] != form["Version"] or set(theirs) != set(form):
        return f"botocore would not send {set(form) - set(theirs)}, with the version {theirs['Version']}"
    return None


checked = set()
for call in json.load(sys.stdin):
    checked.add(call["action"])
    if problem := signature_problem(call) or call["service"] != "s3" and parameter_problem(call):
        sys.exit(f"{call['action']} {call['url']}: {problem}")
print(len(checked), "actions")
