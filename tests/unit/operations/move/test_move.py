"""What `quorate move` refuses and explains. tests/cluster/test_moving.py has real servers."""

import json
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import LocalError
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation, load_password
from quorate_operations.deploy.ansible import cause_of
from quorate_operations.deploy.host_list import literal, text_of, write_host_list
from quorate_operations.deploy.machine import Machine
from quorate_operations.deploy.ssh import Login, login_error
from quorate_operations.move import lost_backups, new_desk
from quorate_operations.moved import LOCK, MARK, Moved, check_not_moved
from quorate_operations.supervisor.before_start import file_lock
from quorate_operations.workspace import Workspace
from support.clubs.settings import save_password

BARE = Machine("3.11", "amd64", frozenset(), has_desk=False, busy_ports=frozenset({22}))
PROBED = dict.fromkeys(("by_hand", "own_web_settings", "other_web_server", "own_caddyfile"), False)
MOVED = Moved("you@server", "https://vote.example.org", "https://desk.vote.example.org", "ab")


@pytest.mark.parametrize("text", ["host", "you@vote.example.org:2222", "root@[2001:db8::1]:22"])
def test_parsed_login_is_formatted_as_it_was_typed(text):
    assert str(Login.parse(text)) == text


@pytest.mark.parametrize(
    "text", ["", "-v", "you@", "a b", "you@host:0", "host:65536", "ssh://host"]
)
def test_invalid_login_is_refused_with_an_example(text):
    with pytest.raises(LocalError, match=r"you@vote\.example\.org:2222"):
        Login.parse(text)


@pytest.mark.parametrize(
    ("printed", "advice"),
    [
        ("@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @", "ssh-keygen -R '[host]:2222'"),
        ("you@host: Permission denied (publickey).", "check the user's name"),
        ("ssh: connect to host host port 2222: Connection refused", "Connection refused"),
    ],
)
def test_a_failed_login_is_explained(printed, advice):
    assert advice in str(login_error(Login("host", "you", 2222), printed))


@pytest.mark.parametrize(
    ("machine", "probed", "problem"),
    [
        (replace(BARE, python="3.10"), {}, "Ubuntu 24.04"),
        (replace(BARE, python=""), {"supported": False}, "Ubuntu 24.04"),
        (replace(BARE, architecture=""), {}, "Debian 12"),
        (replace(BARE, architecture="armhf"), {}, "amd64 or arm64"),
        (replace(BARE, busy_ports=frozenset({7501})), {}, "port 7501"),
        (BARE, {"other_web_server": True}, "another web server"),
        (BARE, {"by_hand": True}, "by hand"),
    ],
)
def test_an_unfit_server_is_refused(machine, probed, problem):
    assert problem in machine.problem(PROBED | {"supported": True} | probed)


def test_server_without_python_is_accepted():
    assert not replace(BARE, python="").problem(PROBED | {"supported": True})


def test_a_playbooks_failure_is_cut_to_its_cause():
    result = {"msg": "non-zero return code", "stderr": "error: no HTTPS\na line of the log"}
    output = ["TASK [x]", f"fatal: [n1 -> localhost]: FAILED! => {json.dumps(result)}", "RECAP"]
    assert cause_of(output) == "no HTTPS"
    assert cause_of(['failed: [n1] (item=a) => {"msg": "No such file"}']) == "No such file"
    assert cause_of(["building", "the index does not answer"]).endswith("does not answer")


@pytest.mark.long
@pytest.mark.skipif(
    not shutil.which("ansible-inventory"), reason="needs Debian's package ansible-core"
)
def test_ansible_reads_the_host_list_with_its_values_unchanged(tmp_path):
    name, file = 'Club "{{ 1 }}": é # ⛵', tmp_path / "hosts.yml"
    write_host_list(file, {"quorate_web": literal({"organisation": name}), "ansible_port": None})
    command = ["ansible-inventory", "-i", file, "--host", "n1"]
    read = subprocess.run(command, input="", capture_output=True, text=True, check=True).stdout
    [web] = json.loads(read).values()
    assert text_of(web["organisation"]) == name
    assert file.stat().st_mode & 0o077 == 0


def test_a_desk_gets_the_new_site_and_keeps_its_mail_account(tmp_path):
    (desk := tmp_path / "desk").mkdir()
    (tmp_path / "ours.pem").write_text("a CA")
    account = MailAccount("smtp://mail.example.org", ca="ours.pem", token_command="token")  # noqa: S106
    Organisation(site="http://127.0.0.1:7900", mail=account).save(desk)
    save_password(desk, "secret")
    new_desk.fit_desk(desk, tmp_path / "cluster", MOVED.site, tmp_path)
    settings = Organisation.load(desk)
    assert (settings.site, load_password(desk)) == (MOVED.site, "secret")
    assert settings.mail.ca == "/var/lib/quorate-desk/files/mail-ca.pem"
    assert (desk / "mail-ca.pem").read_text() == "a CA"
    assert (desk / ".share-when-possible").exists()
    [warning] = new_desk.mail_warnings(desk)
    assert "token command" in warning


def test_a_lost_server_comes_back_from_the_backup_that_is_chosen(tmp_path):
    target = "sftp://me:secret@host.invalid/backups"
    (here := tmp_path / "here.zip.age").touch()
    assert lost_backups(tmp_path, target, here) == here
    for chosen, name in ((None, ""), (Path("off-site/there.zip.age"), "there.zip.age")):
        assert lost_backups(tmp_path, target, chosen).chosen == name
    with pytest.raises(LocalError, match="--off-site"):
        lost_backups(tmp_path, "", None)


def test_moved_folder_is_refused_with_the_next_step(tmp_path):
    check_not_moved(tmp_path)
    with file_lock(tmp_path / LOCK), pytest.raises(LocalError, match="is working on"):
        check_not_moved(tmp_path)
    MOVED.save(tmp_path)
    with pytest.raises(LocalError, match="To finish, run: quorate move you@server"):
        check_not_moved(tmp_path)
    replace(MOVED, is_finished=True).save(tmp_path)
    with pytest.raises(LocalError, match=f"Your desk is at {MOVED.desk}"):
        check_not_moved(tmp_path)
    (tmp_path / MARK).write_text("other = 1")
    with pytest.raises(LocalError, match="damaged"):
        check_not_moved(tmp_path)


@pytest.mark.skipif(not shutil.which("dpkg-deb"), reason="needs Debian's package dpkg")
@pytest.mark.skipif(not shutil.which("ssh"), reason="needs Debian's package openssh-client")
@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ((), "name the voting site with --domain"),
        (("--domain", "192.0.2.1"), "not a public DNS name"),
        (("--domain", "a.example", "--desk-domain", "a.example"), "different names"),
        (("--restore",), "has not moved yet"),
        (("--key", "backup.key"), "only for --restore"),
        (("--backup", "off-site/file"), "only for --restore"),
        (("--folder", "elsewhere"), "not a folder of `quorate start`"),
    ],
)
def test_bad_options_are_refused_before_any_connection(
    options, advice, tmp_path, monkeypatch, capsys
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("quorate_operations.deploy.bootstrap._CHECKOUT", Path(__file__).parents[4])
    Workspace.at(tmp_path).ensure_cluster()
    assert main(["move", "you@server.invalid", *options]) in {2, 6}
    assert advice in capsys.readouterr().err
    assert not (tmp_path / "server").exists()


def test_a_missing_program_is_named_with_its_package(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert main(["move", "you@server.invalid", "--restore", "--folder", str(tmp_path)]) == 6
    assert "apt-get install openssh-client dpkg" in capsys.readouterr().err
