// The pages of officers and keys: adds a passkey's answer to the forms that need one, and copies a link.

import { createPasskey, onSubmit, post, usePasskey } from "./desk-passkeys.js";

async function answerFor(form) {
  if (form.dataset.create) return createPasskey(JSON.parse(form.dataset.create));
  return usePasskey(await post("/settings/officers/options", { path: form.getAttribute("action") }));
}

for (const form of document.querySelectorAll("form[data-confirm], form[data-create]")) {
  onSubmit(form, async () => {
    form.elements.credential.value = await answerFor(form);
    form.submit();
  });
}

document.getElementById("copy-link")?.addEventListener("click", async () => {
  const link = document.getElementById("link");
  getSelection().selectAllChildren(link); // to copy by hand, if the browser refuses
  await navigator.clipboard.writeText(link.textContent);
  const copied = document.getElementById("copied");
  copied.textContent = copied.dataset.text;
});
