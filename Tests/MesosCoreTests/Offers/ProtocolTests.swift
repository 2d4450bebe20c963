import Base
import JSON
import KubeClientCore
import Testing

@testable import MesosCore

let sampleTask: JSONValue = [
  "task_id": ["value": "t"], "command": ["value": "true"],
  "resources": [["name": "cpus", "scalar": ["value": 1]]],
]

@Suite struct ProtocolTests {
  private func spec(_ change: JSONValue) throws(SchedulerCallError) -> TaskSpec {
    try TaskSpec(MessageField(JSONMergePatch.apply(change, to: sampleTask), path: "task"))
  }

  @Test func `a RecordIO record is ASCII with a length prefix`() {
    #expect(RecordIO.encode(["é😀", 1]).text == "20\n\"\\u00e9\\ud83d\\ude00\"1\n1")
  }

  @Test func `the error for an invalid scheduler call names the field`() {
    let message = "task.resources[0].scalar.value must be a non-negative number"
    #expect(throws: SchedulerCallError(message)) {
      try spec(["resources": [["name": "mem", "scalar": ["value": -1]]]])
    }
  }

  @Test func `with shell=false the first argument is the program's name, except for Docker`() throws
  {
    let command: JSONValue = ["shell": false, "value": "/bin/ls", "arguments": ["ls", "-l"]]
    let plain = try spec(["command": command])
    #expect([plain.command, plain.arguments] == [["/bin/ls"], ["-l"]])
    let docker = try spec(["command": command, "container": ["docker": ["image": "i"]]])
    #expect([docker.command, docker.arguments] == [[], ["/bin/ls", "ls", "-l"]])
  }

  @Test func `mutated calls get a response and never use more than the offered resources`() {
    var random = PRNG(seed: 1)
    let start = MasterRig()
    var statuses: Set<UInt16> = []
    for _ in 0..<1000 {
      var rig = start
      rig.call("ACCEPT", mutated(rig.acceptBody, &random))
      rig.runUntilIdle()
      #expect(rig.statuses.count == 1)
      #expect(rig.pods(in: "mesos").allSatisfy { (1...4000).contains($0.requests.cpuMilli) })
      statuses.formUnion(rig.statuses)
    }
    #expect(statuses == [202, 400])
  }

  private func mutated(_ value: JSONValue, _ random: inout PRNG) -> JSONValue {
    let invalidValues: [JSONValue] = [
      .null, -1, 5, "1e300", "nan", "", [], [[]], [:], true, .integer(Int64.max),
    ]
    if random.randomBool(Probability(1, in: 20)) {
      return invalidValues[random.randomBelow(invalidValues.count)]
    }
    if let list = value.array { return .array(list.map { mutated($0, &random) }) }
    guard var object = value.object else { return value }
    for member in object.members { object[member.name] = .some(mutated(member.value, &random)) }
    return .object(object)
  }
}
