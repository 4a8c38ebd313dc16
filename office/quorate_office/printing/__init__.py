"""The templates and QR codes of printed pages."""
