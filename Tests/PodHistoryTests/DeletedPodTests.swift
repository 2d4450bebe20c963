import Base
import Objects
import Testing

@testable import PodHistory

@Suite struct `A deleted pod` {
  @Test func `a pod is read back from its file, and its summary from the first line`() throws {
    #expect(DeletedPod(fullRecordIn: pod().file) == pod())
    let summary = try #require(DeletedPod(summaryIn: pod().file))
    #expect(summary.containers[0].attempts[0].exitCode == 137)
    #expect(summary.containers[0].attempts[0].log.isEmpty && summary.events.isEmpty)
  }

  @Test func `a truncated file is rejected`() {
    let file = pod().file
    for length in 0..<file.count - 1 {
      #expect(DeletedPod(fullRecordIn: file.prefix(length)) == nil)
    }
  }

  @Test func `a pod that is read from a corrupt file can be written again`() {
    var random = PRNG(seed: 21)
    let file = pod().file.array
    for _ in 0..<500 {
      var corrupted = file
      corrupted[random.randomBelow(file.count)] = file[random.randomBelow(file.count)]
      guard let read = DeletedPod(fullRecordIn: Bytes(corrupted)) else { continue }
      #expect(DeletedPod(fullRecordIn: read.file)?.workload == read.workload)
    }
  }

  @Test(arguments: [
    ("ReplicaSet/my-web-5d9c", "Deployment/my-web"), ("ReplicaSet/web-a", "ReplicaSet/web-a"),
    ("Job/report-29999990", "CronJob/report"), ("Job/report-20270115", "Job/report-20270115"),
    ("StatefulSet/db", "StatefulSet/db"), ("", ""),
  ])
  func `the workload is derived from the pod's controller`(owner: String, workload: String) {
    var pod = pod()
    pod.owner = owner
    #expect(pod.workload == workload)
  }

  @Test func `merging events into a deleted pod adds only those that it lacks`() {
    var pod = pod()
    pod.mergeEvents([event("BackOff", "again"), event("Scheduled", at: -9)])
    #expect(pod.events.map(\.reason) == ["Scheduled", "BackOff"])
  }

  @Test func `a log tail keeps the complete lines that fit, or the end of one long line`() {
    let eightBytesEach = 32 << 10
    #expect(LogTail.text(of: "one\ntwo\nsix\n", logCount: eightBytesEach) == "two\nsix\n")
    #expect(LogTail.text(of: "one\ntwo\nfour\n", logCount: eightBytesEach) == "four\n")
    #expect(LogTail.text(of: "äöüäöü\n", logCount: eightBytesEach) == "äöü\n")
  }
}

@Suite struct `The history of a pod` {
  @Test func `repeated events are counted, and a rare event survives a flood`() {
    var history = PodHistory()
    for _ in 1...3 { history.add(event("Pulled")) }
    for number in 1...200 { history.add(event("Unhealthy", "\(number)")) }
    #expect(history.events.count == PodHistory.eventsMax)
    #expect(history.events[0].reason == "Pulled" && history.events[0].count == 3)
    #expect(history.events.last?.message == "200")
    #expect(PodHistory(file: history.file) == history)
  }

  @Test func `the CPU and memory peaks are updated independently`() {
    var history = PodHistory()
    history.add(ResourceUsage(cpuNanocores: 9, memoryBytes: 1), of: "main")
    history.add(ResourceUsage(cpuNanocores: 2, memoryBytes: 7), of: "main")
    let peaks = ["main": ResourceUsage(cpuNanocores: 9, memoryBytes: 7)]
    #expect(PodHistory(file: history.file).peaks == peaks)
  }
}
