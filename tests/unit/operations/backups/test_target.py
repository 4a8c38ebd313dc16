"""The off-site setting."""

import base64
import re
from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_operations.backups.target import Target

KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2\n-----END OPENSSH PRIVATE KEY-----\n"


@pytest.mark.parametrize(
    ("value", "user", "password", "shown"),
    [
        ("s3://AK:a/b+c=@s3.test/club/x/?region=r", "AK", "a/b+c=", "s3://s3.test/club/x"),
        ("sftp://me:$ #?&:'é@[::1]:23/~/x", "me", "$ #?&:'é", "sftp://[::1]:23/~/x"),
        ("webdav://me@a.test:p@s s@b.test/x", "me@a.test", "p@s s", "webdav://b.test/x"),
        ("webdav+http://me:1%2500%@localhost/x", "me", "1%00%", "webdav+http://localhost/x"),
        ("s3+http://AK:pw@weed:83/x?plaintext=yes", "AK", "pw", "s3+http://weed:83/x"),
    ],
)
def test_a_password_may_have_any_character_and_is_never_shown(value, user, password, shown):
    target = Target.parse(value)
    assert (target.user, target.password, str(target)) == (user, password, shown)
    assert password not in repr(target) + target.redact(f"said: {password}")
    assert re.fullmatch(r"[\w%:/@?&=.~+\[\]-]+", target.portable(), re.ASCII)
    assert replace(Target.parse(target.portable()), value=value) == target


@pytest.mark.parametrize(
    ("value", "problem"),
    [
        ("ftp://me:hunter2@a.test/x", "unknown form"),
        ("hunter2", "unknown form"),
        ("rclone::s3,secret_access_key=hunter2:x", "unknown form"),
        ("s3://me:hunter2/bucket", "lacks the user or the host"),
        ("s3://me:hunter2@a.test/", "lacks its bucket"),
        ("sftp://hunter2@a.test/x", "or add ?key=FILE"),
        ("sftp://me:hunter2@a.test:70000/x", "port"),
        ("webdav://me:hunter2@a.test/files/me@b.test/x", "%40"),
        ("webdav://me:pw@a.test/x?hunter2", "unknown option"),
        ("webdav+http://me:hunter2@a.test/x", "without encryption"),
        ("sftp://me:hunter2%0Ax@a.test/x", "one line"),
    ],
)
def test_a_wrong_value_is_refused_without_repeating_it(value, problem):
    with pytest.raises(LocalError, match=re.escape(problem)) as refused:
        Target.parse(value)
    assert "hunter2" not in str(refused.value)


def test_a_key_file_travels_inside_the_portable_value(tmp_path):
    (tmp_path / "key").write_text(KEY)
    portable = Target.parse(f"sftp://me@a.test/x?key={tmp_path}/key").portable()
    (tmp_path / "key").unlink()
    assert Target.parse(portable).private_key() == KEY
    typed = f"sftp://me@a.test/x?key={base64.b64encode(KEY.encode()).decode()}"
    assert Target.parse(typed).private_key() == KEY
    with pytest.raises(LocalError, match="needs a private key"):
        Target.parse("sftp://me@a.test/x?key=id_ed25519").private_key()
    with pytest.raises(LocalError, match="depends on a file of this machine"):
        Target.parse("rclone:mine:backups").portable()
