import JSON
import Linux
import Objects

extension Demonstration {
  static let storage = Demonstration(
    name: "storage", summary: "Files on a persistent volume remain after their pod is deleted.",
    needsContainers: true
  ) { session in
    let note = try await session.writeNoteToVolume()
    session.printStep("The pod is deleted.", "delete pod writer")
    try await session.delete(.pod, "writer")
    try await session.awaitDeletion(.pod, "writer")
    session.printObservation("pod writer was deleted")
    try await session.verifyNoteInVolume(note)

  }
}

extension DemoSession {
  /// Creates the PVC `data`, and returns the text that the pod `writer` wrote to it.
  func writeNoteToVolume() async throws -> String {
    let note = "note-" + String(Machine.randomUInt64(), radix: 36)
    var writer = DemoWorkload(name: "writer", script: "echo \(note) | tee /data/note")
    writer.mountVolume("persistentVolumeClaim", ["claimName": "data"], at: "/data")

    printStep(
      "A PVC requests storage. The volume is created on the node of the first pod that uses it.",
      "apply -f data.yaml      # a PersistentVolumeClaim of 16Mi",
      "apply -f writer.yaml    # with the PVC at /data: \(writer.script)")
    let spec: JSONValue = [
      "storageClassName": "local-path", "accessModes": ["ReadWriteOnce"],
      "resources": ["requests": ["storage": "16Mi"]],
    ]
    try await create(.persistentVolumeClaim, "data", ["spec": spec])
    try await createPod(writer)
    let claim = try await watch(.persistentVolumeClaim, "data", for: "the PVC to be bound") {
      $0["status"]?["phase"] == "Bound"
    }
    printObservation("the PVC is bound to \(claim["spec"]?["volumeName"]?.string ?? "")")
    try await expectOutput(note, of: writer.name)
    return note
  }

  func verifyNoteInVolume(_ note: String) async throws {
    var reader = DemoWorkload(name: "reader", script: "cat /data/note")
    reader.mountVolume("persistentVolumeClaim", ["claimName": "data"], at: "/data")
    printStep(
      "A new pod with the same PVC reads the file.", "apply -f reader.yaml    # \(reader.script)")
    try await createPod(reader)
    try await expectOutput(note, of: reader.name)
  }
}
