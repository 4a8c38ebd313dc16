// Offers a button for the browser's print dialog.

const button = document.getElementById("print");
button.addEventListener("click", () => print());
button.parentElement.hidden = false;
document.getElementById("how-to-print").hidden = true;
