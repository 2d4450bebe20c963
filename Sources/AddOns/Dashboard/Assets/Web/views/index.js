// Lists the views in the order of the menu and of the keys 1 to 9 and 0.
//
// A view has an `id` for the address, a `title`, an `icon`, and `draw`, which describes it.
// It may have `count`, which gives a number for its entry in the menu.

import { certificatesView } from "./certificates.js";
import { historyView } from "./history.js";
import { keysView } from "./keys.js";
import { logsView } from "./logs.js";
import { metricsView } from "./metrics.js";
import { pipelinesView } from "./pipelines.js";
import { podsView } from "./pods.js";
import { resourcesView } from "./resources.js";
import { rolloutsView } from "./rollouts.js";
import { shellView } from "./shell.js";
import { statusView } from "./status.js";
import { storeView } from "./store.js";
import { topologyView } from "./topology.js";
import { whyView } from "./why.js";

export const VIEWS = [
  topologyView, podsView, rolloutsView, logsView, whyView, metricsView, storeView, certificatesView,
  pipelinesView, statusView, historyView, resourcesView, shellView, keysView,
];
