// ESLint's recommended rules. The type checker finds undefined names.
const { builtinRules } = require("eslint/use-at-your-own-risk");

const recommended = [...builtinRules].filter(([, rule]) => rule.meta.docs.recommended);
const rules = Object.fromEntries(recommended.map(([name]) => [name, "error"]));
module.exports = [{ rules: { ...rules, "no-undef": "off" } }];
