// Submits the secret from the link's fragment, which browsers never send, and removes it from the
// address bar.

const secret = location.hash.slice(1);
if (secret) {
  history.replaceState(null, "", location.pathname);
  document.getElementById("secret").value = secret;
  document.getElementById("door").submit();
}
