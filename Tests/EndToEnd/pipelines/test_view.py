"""The page's view of pipelines, in Chromium."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "addons"))

import lab
from page_rig import MARKUP, BrowserCase
from pipeline_rig import AUTHOR, PipelineCase


@lab.slow(30)
class View(PipelineCase, BrowserCase):
    def test_stages_come_live_and_a_failure_stays_text(self):
        self.show("pipelines")
        self.page.wait(".notice", "No pipelines yet")
        self.push("one", complaint=MARKUP)
        test = {"name": "unit", "command": ["sh", "-c", "cat /work/source/complaint; false"]}
        self.make_pipeline(tests=[test])
        self.wait_release("web-1", "Failed")
        self.assert_stays_text(".pipeline pre")
        self.page.wait(".pipeline", AUTHOR)
        self.assertEqual(self.page.each(".stages strong"),
                         ["build", "test-unit", "deliver", "deploy"])
        self.look("pipelines")
