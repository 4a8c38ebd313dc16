"""How long "Verify this election" takes, in a real Chromium and its worker.

    PYTHONPATH=tests:benchmarks .venv/bin/python -P benchmarks/checking.py [FILE] [--ballots 10000]

FILE is a record. Without it, a whole election is held in memory first, which takes longer.
"""

import argparse
import shutil
import tempfile
from pathlib import Path

from playwright.sync_api import sync_playwright

from beside_etcd.states import Large
from support.browsers.booth import serving
from support.forgery.forging import record

BOOTH = Path(__file__).parents[1] / "web/quorate_web/booth"
ROUNDS = 3
_INPUT = "document.body.append(Object.assign(document.createElement('input'), { type: 'file' }))"
_CHECK = """async (input) => {
  const { runInWorker } = await import("/audit/worker_client.js");
  const record = new Uint8Array(await input.files[0].arrayBuffer());
  const began = performance.now();
  let [last, longest] = [began, 0];
  const clock = setInterval(() => {
    longest = Math.max(longest, performance.now() - last);
    last = performance.now();
  }, 5);
  const { reached, findings, ballots } = await runInWorker({ task: "election", record });
  clearInterval(clock);
  return [`${ballots} ballots, ${reached}`, findings.length, performance.now() - began, longest];
}"""


def main() -> None:
    """Check a record a few times."""
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("record", type=Path, nargs="?")
    arguments.add_argument("--ballots", type=int, default=10_000)
    asked = arguments.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        _measure(asked.record or _new_record(Path(folder) / "record", asked.ballots))


def _new_record(file: Path, ballots: int) -> Path:
    held = Large(ballots)
    held.run()
    file.write_bytes(record(held.files(), held))
    return file


def _measure(file: Path) -> None:
    with sync_playwright() as playwright, serving(BOOTH) as address:
        program = shutil.which("chromium")
        browser = playwright.chromium.launch(executable_path=program, args=["--no-sandbox"])
        page = browser.new_page()
        page.goto(f"{address}/blank")
        page.evaluate(_INPUT)
        page.set_input_files("input", file)
        for _ in range(ROUNDS):
            reached, findings, took_ms, longest_ms = page.locator("input").evaluate(_CHECK)
            print(f"{reached}, {findings} findings: {took_ms / 1000:.1f} s", end="")
            print(f"; meanwhile the page stood still for {longest_ms:.0f} ms at most")
        browser.close()


if __name__ == "__main__":
    main()
