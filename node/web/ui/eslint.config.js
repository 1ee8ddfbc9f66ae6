import { defineConfig } from "eslint/config";
import hooks from "eslint-plugin-react-hooks";
import typescript from "typescript-eslint";

const MARKUP = "/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/";

export default defineConfig({
  files: ["**/*.ts", "**/*.tsx"],
  extends: [typescript.configs.recommendedTypeChecked],
  languageOptions: { parserOptions: { project: true } },
  plugins: { "react-hooks": hooks },
  rules: {
    "react-hooks/rules-of-hooks": "error",
    "react-hooks/exhaustive-deps": "error",
    "eqeqeq": ["error", "smart"],
    "max-len": ["error", 120],
    "no-restricted-syntax": ["error", {
      selector: `JSXIdentifier[name=${MARKUP}], Identifier[name=${MARKUP}]`,
      message: "Names, tags and error messages come from users and must stay text.",
    }],
  },
});
