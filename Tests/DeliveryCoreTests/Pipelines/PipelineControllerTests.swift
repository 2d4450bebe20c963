import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import Testing

@testable import DeliveryCore

@Suite struct PipelineControllerTests {
  @Test(arguments: UInt64(1)...20)
  func `each commit is released once and in order, even if the controller is killed`(seed: UInt64) {
    var world = PipelineFixture()
    world.crashRandom = PRNG(seed: seed)
    world.push("c1")
    world.push("c2")
    #expect(world.phases == [.running, .pending])
    for release in ["web-1", "web-2"] {
      world.deliver(release)
      #expect(world.image == "image-of-\(release)")
      #expect(world.phases.last == .running)
      world.finishRollout()
    }
    #expect(world.phases == [.succeeded, .succeeded])
    #expect(world.history.count { $0.method == "PATCH" } == 2)
  }

  @Test func `a failed test stops the release, and the report names the commit's author`() {
    var world = PipelineFixture()
    world.push("c1")
    world.build("web-1")
    world.finishJobs("web-1-test", code: 3, results: ["test": "line 7\n"])
    #expect(
      world.releases[0].report == """
        web-1: test-unit failed: container test exited with code 3
        commit c0 by Ada: Mend
        line 7
        """)
    let steps = world.cache.objects(of: .jobs).map {
      $0.at("metadata", "labels", BuildToolsImage.label)
    }
    #expect(steps == ["build", "notify", "test", "watch"])
  }

  @Test func `a canary that was rolled back is not started again`() {
    var world = PipelineFixture(["deploy": ["kind": "Rollout"]])
    world.push("c1")
    world.deliver("web-1")
    world.setImage("old", status: ["phase": "Progressing", "failure": "too many errors"])
    #expect(world.phases == [.failed])
    #expect(world.releases[0].status.message == "deploy failed: too many errors")
    #expect(world.image == "old")
  }

  @Test func `a Deployment that a Rollout owns is not modified`() {
    var world = PipelineFixture()
    world.change(.deployments, "web", ["metadata": ["ownerReferences": [["kind": "Rollout"]]]])
    world.push("c1")
    world.deliver("web-1")
    #expect(world.releases[0].status.message?.hasSuffix("set deploy.kind to Rollout") == true)
    #expect(world.image == "old")
  }

  @Test func `a newer release supersedes a rollout that is stuck`() {
    var world = PipelineFixture()
    for number in 1...2 {
      world.push("c\(number)")
      world.deliver("web-\(number)")
    }
    #expect(world.phases == [.superseded, .running])
    #expect(world.image == "image-of-web-2")
  }

  @Test func `a late approval does not redeploy an older version`() {
    var world = PipelineFixture(["deploy": ["approval": "Manual"]])
    for number in 1...2 {
      world.push("c\(number)")
      world.deliver("web-\(number)")
    }
    #expect(world.image == "old")
    for release in ["web-2", "web-1"] {
      world.change(Release.collection, release, ["spec": ["approved": true]])
    }
    #expect(world.image == "image-of-web-2")
  }

  @Test func `old releases are deleted, except the last successful one`() {
    var world = PipelineFixture(["historyLimit": 2, "deploy": .null, "notify": .null])
    world.push("c1")
    world.deliver("web-1")
    for number in 2...5 {
      world.push("c\(number)")
      world.finishJobs("web-\(number)-build", code: 1)
    }
    #expect(world.releases.map(\.name) == ["web-1", "web-4", "web-5"])
  }

  @Test func `a repository that becomes reachable again without changes starts no release`() {
    var world = PipelineFixture()
    world.push("c1")
    for _ in 1...3 { world.finishJobs("web-watch", code: 1, results: ["watch": "no route"]) }
    #expect(world.history.count { $0.body["reason"] == "WatchFailed" } == 1)
    world.push("c1")
    #expect(world.releases.count == 1)
  }
}
