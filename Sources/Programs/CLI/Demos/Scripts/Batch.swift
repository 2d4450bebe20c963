import JSON
import KubeClientCore
import Objects

extension Demonstration {
  static let batch = Demonstration(
    name: "batch", summary: "A Job divides its work among four pods, two at a time."
  ) { session in
    let sum = DemoWorkload(name: "sum", script: sumQuarterScript)
    let spec: JSONValue = [
      "completions": 4, "parallelism": 2, "completionMode": "Indexed",
      "template": session.podTemplate(of: sum, restartPolicy: "Never"),
    ]
    session.printStep(
      "A Job adds up the numbers from 1 to 1000. Each pod sums one quarter, based on its index.",
      "apply -f sum.yaml    # completions: 4, parallelism: 2, completionMode: Indexed",
      "wait job/sum --for=condition=Complete")
    var maxActive = 0
    let pods = try await session.watchPods(of: sum.name, for: "four pods to succeed") {
      try await session.create(.job, sum.name, ["spec": spec])
    } until: { pods in
      maxActive = max(maxActive, pods.count { !$0.isTerminal })
      return pods.count(where: \.hasSucceeded) == 4
    }
    try session.checkObservation(
      "4 pods have succeeded, \(maxActive) at a time", expecting: "at most 2 pods at a time",
      maxActive <= 2)
    try await session.watch(.job, sum.name, for: "the Job to complete") {
      $0.condition("Complete", is: "True") != nil
    }
    session.printObservation("the Job is complete")

    session.printStep("The results are in the pods' logs.", "logs -l app=sum")
    var total = 0
    for pod in pods where pod.hasSucceeded {
      let part = try await session.awaitOutput(of: pod.name).joined()
      session.printObservation("\(pod.name) on \(pod.node) wrote \(part)")
      total += Int(Int32(part) ?? 0)
    }
    try session.checkObservation("the total is \(total)", expecting: "500500", total == 500_500)
  }

  private static let sumQuarterScript = """
    sum=0
    for n in $(seq 250); do sum=$((sum + JOB_COMPLETION_INDEX * 250 + n)); done
    echo $sum
    """
}
