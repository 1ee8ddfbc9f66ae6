"""The web interface, users and API tokens."""
from cases import case, done

WEB = {"running": True, "url": "https://192.0.2.1:7843/", "fingerprint": ":".join(["AB"] * 8)}
USER = {"name": "shop", "role": "operator", "tag": "shop", "created": "2027-03-01T10:00:00Z"}
TOKEN = {**USER, "name": "ci", "tag": None, "expires": None, "expired": False}
OLD_TOKEN = {**TOKEN, "name": "old", "expires": "2027-03-02T10:00:00Z", "expired": True}

CASES = [
    case("web-show", "the address and the fingerprint", "web", {"web show": done(WEB)}),
    case("web-login", "a link also comes while the server is stopped, with a warning", "web login --role viewer",
         {"web login": done({"running": False, "url": WEB["url"] + "#login=00ff", "fingerprint": None})}),
    case("web-logout", "a dry run lists the sessions", "web logout --dry-run",
         {"web logout": done({"sessions": ["user shop", "link of root"], "dry_run": True})}),
    case("user-list", "users have no expiry", "user", {"user list": done([USER])}),
    case("user-add", "a password from Windows loses its byte-order mark and line end",
         "user add shop --role Operator --tag shop", {"user add": done(USER)}, stdin=b"\xef\xbb\xbf pass word\r\nmore"),
    case("user-add-no-password", "without a password nothing is sent", "user add shop --role admin"),
    case("user-add-dry-run", "a dry run needs no password", "user add shop --role operator --dry-run",
         {"user add": done({**USER, "dry_run": True})}),
    case("user-set", "a password is read only on request", "user set shop --role viewer", {"user set": done(USER)}),
    case("user-set-password", "a file's first line is the password", "user set shop --password-file FOLDER/b",
         {"user set": done(USER)}, file=b"from a file\n"),
    case("user-remove", "a user is named", "user remove shop", {"user remove": done(USER)}),
    case("api-token-list", "an expired token is marked", "api-token", {"api-token list": done([TOKEN, OLD_TOKEN])}),
    case("api-token-create", "only the token is on standard output", "api-token create ci --role admin --expires 90d",
         {"api-token create": done({**TOKEN, "token": "essaim-api.ci.00ff"})}),
    case("api-token-set", "the expiry is removed", "api-token set ci --never-expires", {"api-token set": done(TOKEN)}),
    case("api-token-revoke", "a token is named", "api-token revoke ci", {"api-token revoke": done(TOKEN)}),
]
